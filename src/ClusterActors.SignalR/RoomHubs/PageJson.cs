using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Classes;
using ClusterActors.Rooms.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>The JSON of pages. Inputs, replies and entries have the dialect of views, so a type has one JSON form. Thread-safe.</summary>
internal sealed class PageJson
{
    private readonly RoomContracts _contracts;
    private readonly PublishedJson _published;
    private readonly DerivedTypeWriter _derivedTypes;

    public PageJson(IServiceProvider services)
    {
        var rooms = services.GetRequiredService<IOptions<RoomOptions>>().Value;
        rooms.Json.MakeReadOnly(populateMissingResolver: true);
        _contracts = RoomJson.ContractsOf(services.GetServices<RoomClass>());

        // A reply or an entry can be as deep as the room has accepted it.
        _published = new PublishedJson(rooms, _contracts, maxDepth: PublishedJson.DefaultDepth);
        var chosen = _published.Options;
        var resolver = JsonTypeInfoResolver.Combine(chosen.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        var isExact = rooms.PublishJson is not null;
        var declared = new JsonSerializerOptions(chosen) { TypeInfoResolver = resolver, IncludeFields = chosen.IncludeFields || !isExact };
        declared.MakeReadOnly();
        _derivedTypes = new DerivedTypeWriter(declared, _contracts);
        Output = new PageContracts(
            new(declared)
            {
                TypeInfoResolver = resolver.WithAddedModifier(AddDerivedTypes).WithAddedModifier(contract => rooms.InspectPublished?.Invoke(contract)),
                NumberHandling = isExact ? chosen.NumberHandling : chosen.NumberHandling | JsonNumberHandling.AllowNamedFloatingPointLiterals,
            },
            isInput: false);

        // A page cannot replace a concrete class by a derived one, which may mean more to the room.
        var withAbstractTypes = resolver.WithAddedModifier(contract =>
        {
            if (contract.Type.IsAbstract)
                AddDerivedTypes(contract);
        });
        Reader = new InputReader(new(declared) { TypeInfoResolver = withAbstractTypes }, Output.Options, services);
    }

    public InputReader Reader { get; }

    /// <summary>Describes what <see cref="Reader"/> accepts.</summary>
    public PageContracts Input => Reader.Contracts;

    /// <summary>Describes what <see cref="Write"/> and the views give.</summary>
    public PageContracts Output { get; }

    /// <exception cref="RoomException">A page would round a whole number of the value.</exception>
    public JsonElement Write<T>(T value) => ExactNumbers.Parse(_published.WriteView(value));

    private void AddDerivedTypes(JsonTypeInfo contract)
    {
        if (_derivedTypes.CanConvert(contract.Type) && _contracts.FindDerivedTypes(contract.Type) is { } derived)
        {
            derived.UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FailSerialization;
            contract.PolymorphismOptions = derived;
        }
    }
}
