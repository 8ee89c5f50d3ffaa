using ClusterActors.SignalR.Tests.Contract;
using ClusterActors.TestSupport;

namespace ClusterActors.SignalR.Tests.Released;

/// <summary>The transcripts that released versions have written, in a folder for each version and a file for each program.</summary>
public static class Recordings
{
    private const string Separator = " => ";

    public static string Folder { get; } = Path.Combine(AppContext.BaseDirectory, "Released");

    /// <summary>Fails for each difference from a release that no <see cref="Correction"/> explains. For the script <c>record</c>, it writes instead.</summary>
    public static void Check(string program, Transcript transcript)
    {
        var now = transcript.Observations.Where(each => each.Value != "").ToDictionary(each => each.Key, each => each.Value.ReplaceLineEndings(@"\n").Trim());
        if (Environment.GetEnvironmentVariable("CLUSTERACTORS_RECORD_TO") is { } target)
        {
            File.WriteAllLines(Path.Combine(target, $"{program}.txt"), now.Select(each => $"{each.Key}{Separator}{each.Value}"));
            return;
        }

        var releases = new DirectoryInfo(Folder).GetDirectories();
        var version = typeof(HubHandler).Assembly.GetName().Version!;
        var previous = version.Minor == 0 ? Repository.LastRelease : new Version(version.Major, version.Minor - 1);
        Assert.True(
            releases.Any(release => release.Name == previous.ToString()),
            $"Release {previous} has no recordings. Run tests/ClusterActors.SignalR.Tests/Released/record.");
        var differences = releases.SelectMany(release => DifferencesFrom(release, program, now)).ToList();
        Assert.True(differences.Count == 0, string.Join('\n', differences));
    }

    private static IEnumerable<string> DifferencesFrom(DirectoryInfo release, string program, Dictionary<string, string> now)
    {
        var recorded = File.ReadLines(Path.Combine(release.FullName, $"{program}.txt"))
            .Select(line => line.Split(Separator, 2)).ToDictionary(parts => parts[0], parts => parts[1]);
        return from name in recorded.Keys.Union(now.Keys)
               let was = recorded.GetValueOrDefault(name, "")
               let expected = Correction.Apply(release.Name, $"{program}, {name}", was)
               let actual = now.GetValueOrDefault(name, "")
               where actual != expected
               select $"{program}, {name}\n  {release.Name}:      {was}\n  corrected: {expected}\n  now:       {actual}";
    }
}
