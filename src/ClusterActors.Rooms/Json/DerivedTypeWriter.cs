using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes a value that is declared with a mere base type as its own class, and names that in <c>$type</c>, as a state does. Thread-safe.</summary>
/// <remarks>
/// A mere base type is an abstract class, or a type without members. Any other class or interface may be meant to hide the members of
/// its derived types from clients, so it keeps doing that.
/// </remarks>
/// <param name="declared">The options without this converter.</param>
/// <param name="contracts">Knows the names of derived types.</param>
/// <param name="only">The one base type to convert, with or without members; <see langword="null"/> for all mere base types.</param>
internal sealed class DerivedTypeWriter(JsonSerializerOptions declared, RoomContracts contracts, Type? only = null) : JsonConverterFactory
{
    private sealed class Converter<TBase>(DerivedTypeWriter owner, JsonPolymorphismOptions? known) : JsonConverter<TBase>
    {
        private readonly ConcurrentDictionary<Type, JsonTypeInfo> _contracts = new();

        public override TBase Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new NotSupportedException($"{nameof(ValueReader)} reads derived types.");

        public override void Write(Utf8JsonWriter writer, TBase value, JsonSerializerOptions options) =>
            JsonSerializer.Serialize(writer, value, _contracts.GetOrAdd(value!.GetType(), ContractOf, options));

        private JsonTypeInfo ContractOf(Type type, JsonSerializerOptions options)
        {
            // The class can be a base type itself, which would lead here again.
            var source = owner.CanConvert(type) ? owner.Declared : options;
            var contract = source.TypeInfoResolver!.GetTypeInfo(type, source)!;
            if (contract.Kind != JsonTypeInfoKind.Object || type == typeof(TBase))
                return contract;
            var name = known?.DerivedTypes.FirstOrDefault(derived => derived.DerivedType == type).TypeDiscriminator ?? type.Name;
            var discriminator = contract.CreateJsonPropertyInfo(typeof(string), "$type");
            discriminator.Get = _ => name;
            discriminator.Order = int.MinValue;
            contract.Properties.Add(discriminator);
            contract.PolymorphismOptions = null;
            return contract;
        }
    }

    private JsonSerializerOptions Declared => declared;

    public override bool CanConvert(Type typeToConvert) =>
        (only is null || typeToConvert == only) && !typeToConvert.IsSealed && !RoomContracts.IsFramework(typeToConvert)
        && declared.TypeInfoResolver!.GetTypeInfo(typeToConvert, declared) is { Kind: JsonTypeInfoKind.Object, PolymorphismOptions: null } contract
        && (typeToConvert is { IsAbstract: true, IsInterface: false }
            || ((only is not null || contract.Properties.Count == 0) && (typeToConvert.IsInterface || contracts.FindDerivedTypes(typeToConvert) is not null)));

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Converter<>).MakeGenericType(typeToConvert), this, contracts.FindDerivedTypes(typeToConvert))!;
}
