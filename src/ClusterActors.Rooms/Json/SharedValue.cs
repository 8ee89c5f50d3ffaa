namespace ClusterActors.Rooms.Json;

/// <summary>A call or a reply that passes by reference within its process. Thread-safe.</summary>
/// <param name="value">A value that <see cref="ImmutableTypes"/> has accepted.</param>
/// <param name="carrier">The carrier of its declared type.</param>
internal sealed class SharedValue(object? value, JsonCarrier carrier)
{
    public object? Value => value;

    /// <summary>The declared type.</summary>
    public Type Type => carrier.Contract.Type;

    /// <summary>The JSON, which is written only if the value leaves the process or is stored. That cannot fail.</summary>
    public byte[] Json => field ??= carrier.Write(value);
}
