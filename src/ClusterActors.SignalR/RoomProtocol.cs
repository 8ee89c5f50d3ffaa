using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Calls;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using ClusterActors.SignalR.Delivery;
using ClusterActors.SignalR.RoomHubs;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR;

/// <summary>The protocol of one connection to an application with rooms.</summary>
/// <remarks>It writes refusals, the tag of <see cref="CommandUsers"/>, and the values that only System.Text.Json can.</remarks>
internal sealed class RoomProtocol(IHubProtocol inner, RoomProtocol.Factory shared) : IHubProtocol
{
    /// <summary>Creates the protocols of connections.</summary>
    public sealed class Factory(HistoryJson history, HiddenMembers hidden, IOptions<JsonHubProtocolOptions> hubs, IOptions<RoomOptions> rooms)
    {
        public HistoryJson History => history;

        /// <summary>Writes the entries that another protocol cannot.</summary>
        public JsonSerializerOptions Json => field ??= PublishedJson.Inspected(hubs.Value.PayloadSerializerOptions, hidden.Inspect);

        public int MaxStreams => rooms.Value.MaxStreamsPerConnection;

        public RoomProtocol Wrap(IHubProtocol protocol) => new(protocol, this);
    }

    /// <summary>Gives each connection a protocol of its own.</summary>
    private sealed class Resolver(IHubProtocolResolver original, Factory factory) : IHubProtocolResolver
    {
        public IReadOnlyList<IHubProtocol> AllProtocols => original.AllProtocols;

        public IHubProtocol? GetProtocol(string protocolName, IReadOnlyList<string>? supportedProtocols) =>
            original.GetProtocol(protocolName, supportedProtocols) is { } protocol ? factory.Wrap(protocol) : null;
    }

    private static readonly JsonHubProtocol SystemJson = new();
    private static readonly AsyncLocal<RoomProtocol?> Reader = new();

    private StreamLimit? _streams;
    private string? _userStream;
    private CommandUsers.TaggedUser? _announced;
    private OwnInvocations? _queue;

    /// <summary>Whether this protocol has parsed the invocation that the calling code handles, also from inside a protocol of the application.</summary>
    public static bool IsInUse => Reader.Value is not null;

    /// <summary>The user whose tag the client of that invocation has received, if it has asked for one.</summary>
    public static CommandUsers.TaggedUser? AnnouncedUser => Reader.Value?._announced;

    /// <summary>The queue in which the invocation that the connection has parsed last must wait, if there is one.</summary>
    public static OwnInvocations? QueueOfInvocation => Reader.Value?._queue;

    /// <summary>The connection, once SignalR knows its user.</summary>
    public HubCallerContext? Context { get; set; }

    public string Name => inner.Name;

    public int Version => inner.Version;

    public TransferFormat TransferFormat => inner.TransferFormat;

    // Newtonsoft.Json has the same wire format, but would change names and numbers in a value that is JSON already.
    private bool IsOtherJson => inner is not JsonHubProtocol && inner.Name == SystemJson.Name;

    /// <summary>Wraps the resolver that is registered now, if the application turns out to have rooms. Call it once, after <c>AddSignalR</c>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var registered = services.Last(service => service.ServiceType == typeof(IHubProtocolResolver) && !service.IsKeyedService);
        services.AddSingleton<Factory>().AddSingleton(provider =>
        {
            var original = (IHubProtocolResolver)(registered.ImplementationInstance ?? registered.ImplementationFactory?.Invoke(provider)
                ?? ActivatorUtilities.CreateInstance(provider, registered.ImplementationType!));
            return provider.GetServices<RoomClass>().Any() ? new Resolver(original, provider.GetRequiredService<Factory>()) : original;
        });
    }

    public bool IsVersionSupported(int version) => inner.IsVersionSupported(version);

    public bool TryParseMessage(ref ReadOnlySequence<byte> input, IInvocationBinder binder, [NotNullWhen(true)] out HubMessage? message)
    {
        var isParsed = inner.TryParseMessage(ref input, binder, out message);
        if (!IsInUse)
            Reader.Value = this;
        if (message is not null)
            OnParsed(message);
        if (Context is { } connection)
            UnnamedUser.Enter(connection);
        if (message is StreamInvocationMessage { InvocationId: { } id })
            RefusableStream.Current = new RefusableStream(id, _streams ??= new StreamLimit(shared.MaxStreams));
        else if (message is InvocationBindingFailureMessage { Target: CommandUsers.Method } question)
            _userStream = question.InvocationId;
        return isParsed;
    }

    public void WriteMessage(HubMessage message, IBufferWriter<byte> output)
    {
        var (protocol, converted) = Convert(message);
        protocol.WriteMessage(converted, output);
    }

    public ReadOnlyMemory<byte> GetMessageBytes(HubMessage message)
    {
        var (protocol, converted) = Convert(message);
        return protocol.GetMessageBytes(converted);
    }

    private void OnParsed(HubMessage message)
    {
        var invocation = message as InvocationMessage;
        var page = invocation is { StreamIds: null or [] } ? Context?.Features.Get<PageConnection>() : null;
        var hasOutcome = page?.HasOutcome(invocation!.Target) ?? false;
        _queue = !hasOutcome ? page?.Own : invocation!.Target.Equals(PageWire.Call, StringComparison.OrdinalIgnoreCase) ? page!.Lanes.Arrivals : null;
        if (hasOutcome)
            CommandScope.Leave();
        else
            RoomRefusals.OnParsed(message);
    }

    private (IHubProtocol Protocol, HubMessage Message) Convert(HubMessage message)
    {
        var forJson = IsOtherJson ? SystemJson : inner;
        return message switch
        {
            _ when RoomRefusals.ErrorFor(message) is { } error => (inner, error),
            CompletionMessage { Error: not null, InvocationId: { } id } when id == _userStream && Context is { } context =>
                (inner, new StreamItemMessage(id, (_announced = new(CommandUsers.UserOf(context))).Tag)),
            _ when inner is JsonHubProtocol => (inner, message),
            StreamItemMessage { Item: RoomChange } => (forJson, message),
            StreamItemMessage { Item: { } item, InvocationId: { } id } when shared.History.NeedsSystemJson(item.GetType()) =>
                (forJson, new StreamItemMessage(id, ToMap(item))),
            CompletionMessage { Result: { } result, InvocationId: { } id } when EntriesNeedSystemJson(result.GetType()) =>
                (forJson, CompletionMessage.WithResult(id, JsonArguments.Convert(forJson, JsonSerializer.SerializeToElement(result, shared.Json)))),
            _ => (inner, message),
        };
    }

    private bool EntriesNeedSystemJson(Type result) => shared.History.NeedsSystemJson(result)
        || ((result.GetElementType() ?? result.GenericTypeArguments.FirstOrDefault()) is { } item && shared.History.NeedsSystemJson(item));

    /// <summary>Returns the members of an entry for a page, and its JSON for the .NET client, which needs that to find the derived types.</summary>
    private Dictionary<string, object?> ToMap(object entry)
    {
        var json = JsonSerializer.SerializeToElement(entry, shared.Json);
        var map = json.EnumerateObject().ToDictionary(member => member.Name, member => JsonArguments.Convert(IsOtherJson ? SystemJson : inner, member.Value));
        map[nameof(RoomChange.Json)] = json.GetRawText();
        return map;
    }
}
