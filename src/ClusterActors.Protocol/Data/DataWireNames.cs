namespace ClusterActors.Protocol.Data;

/// <summary>Wire names used by the <c>data</c> handler (PROTOCOL.md section 8).</summary>
internal static class DataWireNames
{
    /// <summary>All operations, for error messages.</summary>
    public const string Operations = "put, get, remove, list, watch, unwatch";

    public static DataOperation ToOperation(ReadOnlySpan<byte> word) => word switch
    {
        _ when word.SequenceEqual("get"u8) => DataOperation.Get,
        _ when word.SequenceEqual("put"u8) => DataOperation.Put,
        _ when word.SequenceEqual("remove"u8) => DataOperation.Remove,
        _ when word.SequenceEqual("list"u8) => DataOperation.List,
        _ when word.SequenceEqual("watch"u8) => DataOperation.Watch,
        _ when word.SequenceEqual("unwatch"u8) => DataOperation.Unwatch,
        _ => DataOperation.None,
    };

    public static string Of(DataOperation operation) => operation switch
    {
        DataOperation.Put => "put",
        DataOperation.Get => "get",
        DataOperation.Remove => "remove",
        DataOperation.List => "list",
        DataOperation.Watch => "watch",
        _ => "unwatch",
    };

    public static string? Of(DataStoreKind store) => store switch
    {
        DataStoreKind.Fleet => "fleet",
        DataStoreKind.Local => "local",
        _ => null,
    };

    public static ReadOnlySpan<byte> Of(AckLevel level) => level switch
    {
        AckLevel.Local => "local"u8,
        AckLevel.One => "one"u8,
        _ => "all"u8,
    };

    public static ReadOnlySpan<byte> Of(DataChangeKind kind) => kind switch
    {
        DataChangeKind.Put => "put"u8,
        DataChangeKind.Remove => "remove"u8,
        _ => "expire"u8,
    };
}

/// <summary>The known parameters of a request, not yet decoded.</summary>
internal ref struct DataParameters
{
    public OptionalBytes Op;
    public OptionalBytes Seq;
    public OptionalBytes Key;
    public OptionalBytes Value;
    public OptionalBytes If;
    public OptionalBytes Expires;
    public OptionalBytes Prefix;
    public OptionalBytes After;
    public OptionalBytes Limit;
    public OptionalBytes Origin;
    public OptionalBytes Store;

    /// <summary>Stores one parameter; an unknown one is ignored.</summary>
    public void Take(ReadOnlySpan<byte> name, ReadOnlySpan<byte> value)
    {
        switch (name.Length)
        {
            case 2 when name.SequenceEqual("op"u8):
                Op = new OptionalBytes(value);
                break;
            case 2 when name.SequenceEqual("if"u8):
                If = new OptionalBytes(value);
                break;
            case 3 when name.SequenceEqual("key"u8):
                Key = new OptionalBytes(value);
                break;
            case 3 when name.SequenceEqual("seq"u8):
                Seq = new OptionalBytes(value);
                break;
            case 5 when name.SequenceEqual("value"u8):
                Value = new OptionalBytes(value);
                break;
            case 5 when name.SequenceEqual("limit"u8):
                Limit = new OptionalBytes(value);
                break;
            case 5 when name.SequenceEqual("after"u8):
                After = new OptionalBytes(value);
                break;
            case 5 when name.SequenceEqual("store"u8):
                Store = new OptionalBytes(value);
                break;
            case 6 when name.SequenceEqual("prefix"u8):
                Prefix = new OptionalBytes(value);
                break;
            case 6 when name.SequenceEqual("origin"u8):
                Origin = new OptionalBytes(value);
                break;
            case 7 when name.SequenceEqual("expires"u8):
                Expires = new OptionalBytes(value);
                break;
        }
    }
}

/// <summary>Limits of stored data (PROTOCOL.md section 8).</summary>
internal static class DataLimits
{
    /// <summary>The maximum key length in UTF-8 bytes. The minimum is 1.</summary>
    public const int MaxKeyBytes = 1024;

    /// <summary>The maximum value length in bytes. A value may be empty.</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <summary>The maximum time to live in seconds: ten years of 365 days. The minimum is 1 s.</summary>
    public const int MaxExpirySeconds = 10 * 365 * 24 * 60 * 60;

    /// <summary>The default number of keys in a list.</summary>
    public const int DefaultListed = 100;

    /// <summary>The maximum number of keys in a list.</summary>
    public const int MaxListed = 1000;

    /// <summary>A list ends early when its keys reach this many bytes.</summary>
    public const int MaxListedBytes = 512 * 1024;
}
