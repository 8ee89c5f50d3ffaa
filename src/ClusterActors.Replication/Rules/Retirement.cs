using System.Globalization;

namespace ClusterActors.Replication.Rules;

/// <summary>
/// The register of a retired store names no primary and has the member <c>retired</c>. Workers of every version ignore that
/// member, so a worker with the store's name starts afresh (rule B6), and its first change removes the mark.
/// </summary>
internal static class Retirement
{
    /// <summary>Returns the value that retires a store. It issues a number, so that no earlier primary can change it.</summary>
    public static string Mark(OriginRegister register) =>
        string.Create(CultureInfo.InvariantCulture, $$"""{"issued":{{register.Issue().Issued}},"active":null,"retired":true}""");
}
