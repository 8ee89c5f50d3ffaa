using System.Buffers;
using System.Text;
using ClusterActors.Actors.Data;
using ClusterActors.Actors.Worker;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;
using ClusterActors.Worker;
using ClusterActors.Worker.Hosting;

namespace ClusterActors.Node.Dev;

/// <summary>
/// The chat of <c>dev</c>. It also has a local store, so that one fleet can show every duty. It accepts the plain forms of
/// <c>op=put</c>, <c>op=get</c> and <c>op=list</c> that the handler <c>data</c> has.
/// </summary>
internal sealed class DevChatHandler : IAsyncBusinessHandler, IServesWithoutStore
{
    private const int MaxListed = 100;

    private readonly ChatHandler _chat = new(TimeProvider.System);
    private IDataStore _store = null!;

    public bool UsesData => true;

    /// <summary>Returns this handler for a node that runs the chat and can have a local store, and otherwise null.</summary>
    public static IBusinessHandler? For(NodeSettings settings) => Applies(settings) ? new DevChatHandler() : null;

    public static bool Applies(NodeSettings settings) => settings is { Worker.Handler: "chat", PostgreSql.IsOn: false };

    public void Start(IBusinessHost host)
    {
        _store = host.Data;
        _chat.Start(host);
    }

    public async ValueTask OnMessageAsync(IClient client, ReceivedMessage message, CancellationToken cancellation)
    {
        var fields = new Dictionary<string, string>(StringComparer.Ordinal);
        var reader = new ParameterReader(message.Bytes);
        while (reader.TryRead(out var name, out var encoded) && ParameterReader.TryDecode(encoded, out var value))
            fields[Encoding.UTF8.GetString(name)] = value;

        // Reads of the store may block, and this method starts on an event loop.
        if (fields.GetValueOrDefault("op") is "put" or "get" or "list")
            client.Send(await Task.Run(() => ServeAsync(fields), cancellation));
        else
            await _chat.OnMessageAsync(client, message, cancellation);
    }

    public ExchangeReply OnExchange(string from, ExchangeMessage message) => _chat.OnExchange(from, message);

    private static string Failed(string code, string reason) => Reply(("ok", "0"), ("code", code), ("msg", reason));

    private static string Reply(params ReadOnlySpan<(string Name, string Value)> parameters)
    {
        var output = new ArrayBufferWriter<byte>();
        var writer = new ParameterWriter(output);
        foreach (var (name, value) in parameters)
            writer.Add(Encoding.UTF8.GetBytes(name), value);
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private async Task<string> ServeAsync(Dictionary<string, string> fields)
    {
        try
        {
            return (fields["op"], fields.GetValueOrDefault("key"), fields.GetValueOrDefault("value"), fields.Count) switch
            {
                ("put", { } key, { } value, 3) => Describe(await _store.PutAsync(key, value)),
                ("get", { } key, _, 2) => _store.Read(key) is { } value ? Reply(("ok", "1"), ("value", value)) : Failed("not-found", "there is no such entry"),
                ("list", _, _, _) when fields.Keys.All(name => name is "op" or "prefix" or "limit") => List(fields),
                _ => Failed(
                    FailureCode.BadRequest,
                    "the chat of dev accepts put with key and value, get with key, and list with prefix and limit; for more, run dev --handler data"),
            };
        }
        catch (DataUnavailableException unavailable)
        {
            return Failed(unavailable.Refusal.Code, unavailable.Refusal.Msg);
        }
        catch (ArgumentException invalid)
        {
            return Failed(FailureCode.BadRequest, invalid.Message);
        }

        static string Describe(DataOutcome outcome) => outcome.Refusal is { } refusal
            ? Failed(refusal.Code, refusal.Msg)
            : Reply(("ok", "1"), ("acks", outcome.Acks switch { AckLevel.Local => "local", AckLevel.One => "one", _ => "all" }));
    }

    private string List(Dictionary<string, string> fields) =>
        int.TryParse(fields.GetValueOrDefault("limit", $"{MaxListed}"), out var limit) && limit is > 0 and <= MaxListed
            ? Reply(("ok", "1"), ("keys", string.Join(',', _store.Keys(fields.GetValueOrDefault("prefix", ""), limit: limit))))
            : Failed(FailureCode.BadRequest, $"limit must be a whole number from 1 to {MaxListed}");
}
