using System.Reflection;

namespace ClusterActors.Core;

/// <summary>The version and the age of this process, as operators see them.</summary>
internal static class RunningProgram
{
    private const int MaxVersionLength = 40;
    private const int CommitLength = 7;

    private static readonly long StartedAt = Environment.TickCount64;

    /// <summary>The version of ClusterActors.</summary>
    public static string Release { get; } = VersionOf(typeof(RunningProgram).Assembly).Split('+')[0];

    /// <summary>Milliseconds since the first node of this process started.</summary>
    public static long UptimeMs => Environment.TickCount64 - StartedAt;

    /// <summary>Returns the informational version of an assembly in ASCII, with a commit hash shortened: <c>1.2.0+4f2a9c1</c>.</summary>
    public static string VersionOf(Assembly assembly) =>
        Shortened(assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion ?? assembly.GetName().Version?.ToString(3) ?? "");

    internal static string Shortened(string version)
    {
        if (version.Split('+') is [var number, { Length: > CommitLength } commit] && commit.All(char.IsAsciiHexDigit))
            version = $"{number}+{commit[..CommitLength]}";
        var plain = string.Concat(version.Where(letter => letter is > ' ' and <= '~').Take(MaxVersionLength));
        return plain.Length > 0 ? plain : "unknown";
    }
}
