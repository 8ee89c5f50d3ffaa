namespace ClusterActors.TestSupport;

/// <summary>Compares a trace with its recording in the repository, so that a refactoring can show that it has changed nothing.</summary>
public static class Recording
{
    /// <summary>With any value in this variable, the tests replace their recordings.</summary>
    public const string Variable = "CLUSTERACTORS_RECORD";

    private const int ContextLines = 12;

    /// <summary>Fails with the first difference.</summary>
    /// <param name="file">The recording, relative to the repository.</param>
    /// <param name="trace">What has happened in this run.</param>
    public static void Compare(string file, string trace)
    {
        var path = Repository.PathOf(file);
        var actual = trace.ReplaceLineEndings("\n").TrimEnd().Split('\n');
        if (Environment.GetEnvironmentVariable(Variable) is not null)
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            File.WriteAllText(path, $"{string.Join('\n', actual)}\n");
        }

        var recorded = File.ReadAllLines(path);
        var same = recorded.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
        if (same == recorded.Length && same == actual.Length)
            return;
        string[] lines =
        [
            $"Line {same + 1} of {file} differs. If you intend that, run this test with {Variable}=1, and review the file's diff.",
            .. recorded.Take(same).TakeLast(ContextLines).Select(line => $"  {line}"),
            .. recorded.Skip(same).Take(ContextLines).Select(line => $"- {line}"),
            .. actual.Skip(same).Take(ContextLines).Select(line => $"+ {line}"),
        ];
        throw new InvalidDataException(string.Join('\n', lines));
    }
}
