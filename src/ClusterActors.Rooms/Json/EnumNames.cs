using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Protocol;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Writes enums as their names, and reads names and numbers.</summary>
/// <param name="overridesAttributes">Whether it also converts the enums that declare a converter of their own.</param>
internal sealed class EnumNames(bool overridesAttributes) : JsonConverterFactory
{
    /// <summary>Explains a name that is gone.</summary>
    private sealed class Converter<T>(JsonConverter<T> names) : JsonConverter<T>
        where T : struct, Enum
    {
        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
        {
            try
            {
                return names.Read(ref reader, typeToConvert, options);
            }
            catch (JsonException) when (reader.TokenType == JsonTokenType.String)
            {
                throw new JsonException(
                    $"The enum {typeof(T).Name} has no member {Wording.Quote(reader.GetString()!)}. "
                    + "Deploy the release that has it, or keep the name of a renamed member with [JsonStringEnumMemberName].");
            }
        }

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => names.Write(writer, value, options);

        public override T ReadAsPropertyName(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            names.ReadAsPropertyName(ref reader, typeToConvert, options);

        public override void WriteAsPropertyName(Utf8JsonWriter writer, T value, JsonSerializerOptions options) =>
            names.WriteAsPropertyName(writer, value, options);
    }

    private static readonly JsonStringEnumConverter Standard = new();
    private static readonly JsonSerializerOptions StandardOptions = new() { Converters = { Standard } };

    /// <summary>Whether a type has enums that its options write as numbers, and that can be stored as names instead.</summary>
    /// <remarks>
    /// At the first name that it does not expect, version 0.17 reads all enums of the value as standard names, also those that declare a converter.
    /// It then saves them in that way. If one of them has numbers or another spelling, the others must therefore remain numbers. They also do
    /// beside a converter that may choose a class by an enum, because it writes that enum with these options, and reads it by hand.
    /// </remarks>
    public static bool Suit(JsonTypeInfo contract)
    {
        var contracts = TypeModel.ContractsIn(contract).ToList();
        var enums = contracts.Select(part => part.Type)
            .Where(part => part.IsEnum && !contract.Options.Converters.Any(converter => converter.CanConvert(part))).ToLookup(DeclaresConverter);
        return !contracts.Any(MayChooseClassByEnum) && enums[false].Any() && enums[true].All(type => HasStandardNames(type, contract.Options));
    }

    /// <summary>Whether an enum without a converter is a case of a union in a type. In a call, version 0.17 finds that case only as a number.</summary>
    public static bool IsCaseIn(JsonTypeInfo contract) => TypeModel.ContractsIn(contract).Where(part => part.Kind == JsonTypeInfoKind.Union)
        .SelectMany(union => union.UnionCases, (union, each) => JsonParts.ContractOf(each.CaseType, union).Type)
        .Any(type => type.IsEnum && !DeclaresConverter(type));

    /// <summary>Whether a type is or contains a union.</summary>
    public static bool HasUnion(JsonTypeInfo contract) => TypeModel.ContractsIn(contract).Any(part => part.Kind == JsonTypeInfoKind.Union);

    public override bool CanConvert(Type typeToConvert) => typeToConvert.IsEnum && (overridesAttributes || !DeclaresConverter(typeToConvert));

    public override JsonConverter CreateConverter(Type typeToConvert, JsonSerializerOptions options) =>
        (JsonConverter)Activator.CreateInstance(typeof(Converter<>).MakeGenericType(typeToConvert), Standard.CreateConverter(typeToConvert, options))!;

    private static bool DeclaresConverter(Type type) => type.IsDefined(typeof(JsonConverterAttribute), inherit: false);

    private static bool MayChooseClassByEnum(JsonTypeInfo contract) => contract.Kind == JsonTypeInfoKind.None
        ? IsBaseWithEnum(contract.Type)
        : contract.Properties.Any(property => property.CustomConverter is not null && IsBaseWithEnum(property.PropertyType));

    private static bool IsBaseWithEnum(Type type) =>
        type.IsAbstract && !RoomContracts.IsFramework(type) && type.GetProperties().Any(property => property.PropertyType.IsEnum);

    private static bool HasStandardNames(Type type, JsonSerializerOptions options)
    {
        try
        {
            return Enum.GetValues(type).Cast<object>()
                .All(value => JsonSerializer.Serialize(value, type, options) is ['"', ..] name
                    && value.Equals(JsonSerializer.Deserialize(name, type, StandardOptions)));
        }
        catch (Exception failure) when (!OutOfMemory.HasCaused(failure))
        {
            // A converter can throw anything.
            return false;
        }
    }
}
