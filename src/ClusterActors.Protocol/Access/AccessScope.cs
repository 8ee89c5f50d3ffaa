namespace ClusterActors.Protocol.Access;

/// <summary>The permissions of a dialer on a link (PROTOCOL.md section 6). Each scope includes the previous ones.</summary>
[EditorBrowsable(Never)]
public enum AccessScope
{
    /// <summary>Not authenticated: a client, which may request a worker.</summary>
    Anonymous,

    /// <summary><c>viewer</c>: may view the fleet.</summary>
    Viewer,

    /// <summary><c>operator</c>: may send commands.</summary>
    Operator,

    /// <summary><c>node</c>: a member of the fleet.</summary>
    Node,
}

/// <summary>The names of scopes on the wire (PROTOCOL.md section 6).</summary>
internal static class AccessScopeWords
{
    /// <summary>All scopes, for error messages.</summary>
    internal const string All = "node, operator or viewer";

    /// <summary>Returns the wire name of a scope.</summary>
    /// <exception cref="ArgumentException">The scope is <see cref="AccessScope.Anonymous"/>.</exception>
    public static string ToWord(this AccessScope scope) => scope switch
    {
        AccessScope.Viewer => "viewer",
        AccessScope.Operator => "operator",
        AccessScope.Node => "node",
        _ => throw new ArgumentException("The anonymous scope has no wire name.", nameof(scope)),
    };

    /// <summary>The scope of a name; <see cref="AccessScope.Anonymous"/> for any other text.</summary>
    internal static AccessScope Of(ReadOnlySpan<byte> word) =>
        word.SequenceEqual("node"u8) ? AccessScope.Node
        : word.SequenceEqual("operator"u8) ? AccessScope.Operator
        : word.SequenceEqual("viewer"u8) ? AccessScope.Viewer
        : AccessScope.Anonymous;
}
