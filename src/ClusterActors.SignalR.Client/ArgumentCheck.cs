using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.SignalR.Client;

namespace ClusterActors.SignalR.Client;

/// <summary>Finds the arguments that a connection cannot serialize, before it tries. Thread-safe.</summary>
/// <remarks>
/// SignalR's JSON protocol writes straight to the transport. A failure leaves half a message there, and the server then closes the connection.
/// A connection does not show its protocol, so the check uses the default options at first. Only when those fail does it learn the real ones,
/// by sending a <see cref="Probe"/> to a method that no hub has. The server ignores that message.
/// </remarks>
internal sealed class ArgumentCheck(HubConnection connection)
{
    [JsonConverter(typeof(ProbeConverter))]
    private sealed class Probe
    {
        internal JsonSerializerOptions? Options { get; set; }
    }

    private sealed class ProbeConverter : JsonConverter<Probe>
    {
        public override Probe Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => throw new NotSupportedException();

        public override void Write(Utf8JsonWriter writer, Probe value, JsonSerializerOptions options)
        {
            value.Options = options;
            writer.WriteNullValue();
        }
    }

    /// <summary>The server closes the connection at a message with over 64 levels, and two of them enclose the arguments.</summary>
    public const int MaxDepth = 62;

    private const string ProbeMethod = "ClusterActors.Probe";

    private static readonly JsonWriterOptions ArgumentLimit = new() { MaxDepth = MaxDepth };

    // It has no options if the connection has another protocol.
    private volatile Probe? _sent;

    /// <summary>Returns why the arguments cannot be serialized; <see langword="null"/> if they can, or if only sending can tell.</summary>
    /// <param name="args">The arguments.</param>
    /// <param name="cancel">Ends the wait for the connection.</param>
    /// <exception cref="ObjectDisposedException">The connection is disposed.</exception>
    public async Task<Exception?> FindProblemAsync(object?[] args, CancellationToken cancel)
    {
        if (_sent is null && TrySerialize(args, JsonSerializerOptions.Web) is null)
            return null;
        while (_sent is null && !await TryProbeAsync(cancel).ConfigureAwait(false))
            await ConnectionMonitor.Of(connection).PauseAsync(cancel).ConfigureAwait(false);
        return _sent!.Options is { } options ? TrySerialize(args, options) : null;
    }

    /// <summary>Returns whether an invocation has failed because of its arguments, so that it was not sent.</summary>
    /// <remarks>
    /// The type of the exception proves nothing, because a transport passes on whatever the application's token provider or HTTP handler throws.
    /// That closes the connection, whereas a serializer fails anew and in the same way when it gets the arguments again.
    /// </remarks>
    public async Task<bool> HaveCausedAsync(object?[] args, Exception failure)
    {
        if (!MayBeFromSerializer(failure))
            return false;
        try
        {
            await connection.SendCoreAsync(ProbeMethod, args).ConfigureAwait(false);
            return false;
        }
        catch (Exception again)
        {
            return again != failure && again.GetType() == failure.GetType() && again.Message == failure.Message;
        }
    }

    private static bool MayBeFromSerializer(Exception failure) => failure is JsonException or NotSupportedException or ArgumentException
        || failure.GetType().Name.EndsWith("SerializationException", StringComparison.Ordinal);

    private static Exception? TrySerialize(object?[] args, JsonSerializerOptions options)
    {
        try
        {
            foreach (var argument in args.OfType<object>())
            {
                using var writer = new Utf8JsonWriter(Stream.Null, ArgumentLimit);
                JsonSerializer.Serialize(writer, argument, argument.GetType(), options);
            }

            return null;
        }
        catch (Exception failure)
        {
            return failure;
        }
    }

    private async Task<bool> TryProbeAsync(CancellationToken cancel)
    {
        if (connection.State != HubConnectionState.Connected)
            return false;
        var probe = new Probe();
        try
        {
            await connection.SendCoreAsync(ProbeMethod, [probe], cancel).ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            if (!MayBeFromSerializer(failure))
                return false;
        }

        _sent = probe;
        return true;
    }
}
