namespace ClusterActors.Rooms.Tests;

/// <summary>SQL for the tests that use the fleet store without a node.</summary>
internal static class StoreSql
{
    /// <summary>Returns a batch that creates an entry unless it exists, and selects the outcome.</summary>
    public static string Create(string key) => $"SELECT outcome FROM clusteractors_store_write('{{put}}', '{{{key}}}', '{{1}}', '{{0}}', '{{0}}', '{{0}}')";

    /// <summary>Returns the <c>schema.sql</c> of a released package, such as 0.9.</summary>
    public static string ScriptOf(string release)
    {
        using var reader = new StreamReader(typeof(StoreSql).Assembly.GetManifestResourceStream($"{release}.sql")!);
        return reader.ReadToEnd();
    }
}
