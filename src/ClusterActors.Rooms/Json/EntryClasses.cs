using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Rooms.Primitives;

namespace ClusterActors.Rooms.Json;

/// <summary>Names the class of a history entry, and tells whether a stored entry is for a reader of a type. Thread-safe.</summary>
/// <remarks>
/// An entry is of another class only if that class exists. Any other may have been renamed, so its reader tries it. A stored name
/// never makes a reader get another type than its own, or than a case of its union.
/// </remarks>
/// <param name="json">The serializer.</param>
/// <param name="assemblies">The assemblies of the rooms, and of their states and calls.</param>
internal sealed class EntryClasses(RoomJson json, IReadOnlyCollection<Assembly> assemblies)
{
    /// <param name="Classes">The classes that an entry may have.</param>
    /// <param name="Stored">The cases, if the entry was appended as another union than the reader's.</param>
    /// <param name="Read">The cases, if the reader's type is a union.</param>
    private sealed record Match(Type[] Classes, UnionCases? Stored, UnionCases? Read);

    private readonly ConcurrentDictionary<(Type Reader, string? Name, string? Discriminator), Match> _matches = new();
    private readonly ConcurrentDictionary<string, JsonTypeInfo[]> _contracts = new();

    /// <summary>Returns the name to store; <see langword="null"/> for a type of .NET or an anonymous type, which a reader may declare differently.</summary>
    public static string? NameOf(Type entry) => RoomContracts.IsFramework(entry) || entry.Name.StartsWith('<') ? null : entry.ToString();

    /// <summary>Whether an entry is not for a reader. See <see cref="ForReader"/>.</summary>
    public bool IsOther(Type reader, string? name, byte[] value) => ForReader(reader, name, value) is null;

    /// <summary>Returns the JSON of an entry for a reader. A type of .NET gets all entries, and a union counts as the case that it has.</summary>
    /// <param name="reader">The reader's type.</param>
    /// <param name="name">The stored <see cref="NameOf"/>. Version 0.16 stores none, and drops it.</param>
    /// <param name="value">The entry, in which a derived class has its discriminator.</param>
    /// <returns><see langword="null"/> if its class is not the reader's type, derived from it or one of its cases.</returns>
    public byte[]? ForReader(Type reader, string? name, byte[] value)
    {
        if (NameOf(reader) is not { } own || name == own)
            return value;
        var discriminator = DiscriminatorOf(value, json.Options.GetTypeInfo(json.RootOf(reader)).PolymorphismOptions?.TypeDiscriminatorPropertyName);
        var (classes, stored, read) = _matches.GetOrAdd((reader, name, discriminator), static (entry, self) => self.MatchOf(entry), this);
        if (stored?.Open(JsonElement.Parse(value, RawJson.Deep)) is ({ } type, var inner))
            (classes, value) = ([type], JsonMarshal.GetRawUtf8Value(inner).ToArray());
        var chosen = read is null ? null
            : classes is [] && name is not null ? read.CaseNamed(SimpleNameOf(name))
            : classes.Select(read.CaseFor).FirstOrDefault(each => each is not null);
        if (chosen is not null)
            return JsonMarshal.GetRawUtf8Value(read!.Wrap(JsonElement.Parse(value, RawJson.Deep), chosen)).ToArray();
        return classes is [] || Array.Exists(classes, reader.IsAssignableFrom) ? value : null;
    }

    /// <summary>Returns the contracts of the classes that a stored name can stand for.</summary>
    public JsonTypeInfo[] ContractsOf(string name) => _contracts.GetOrAdd(
        name, static (name, self) => [.. self.ClassesOf(reader: null, name, null).Where(IsOwn).Select(self.ContractOf).OfType<JsonTypeInfo>()], this);

    private static bool IsOwn(Type type) => NameOf(type) is not null;

    private static string SimpleNameOf(string name) => name.Split('.', '+')[^1];

    private static string? DiscriminatorOf(byte[] value, string? property)
    {
        // The serializer writes it first.
        var reader = new Utf8JsonReader(value);
        return reader.Read() && reader.TokenType == JsonTokenType.StartObject && reader.Read() && reader.TokenType == JsonTokenType.PropertyName
            && reader.ValueTextEquals(property ?? "$type") && reader.Read() && reader.TokenType is JsonTokenType.String or JsonTokenType.Number
                ? JsonNode.Parse(ref reader)!.ToString()
                : null;
    }

    private static IEnumerable<Assembly> ReferencesOf(Assembly assembly)
    {
        return assembly.GetReferencedAssemblies().Select(Load).OfType<Assembly>();

        Assembly? Load(AssemblyName name)
        {
            try
            {
                return AssemblyLoadContext.GetLoadContext(assembly)?.LoadFromAssemblyName(name);
            }
            catch (Exception failure) when (failure is IOException or BadImageFormatException)
            {
                // The classes of an assembly that cannot be loaded have no objects either.
                return null;
            }
        }
    }

    private Match MatchOf((Type Reader, string? Name, string? Discriminator) entry)
    {
        var classes = ClassesOf(entry.Reader, entry.Name, entry.Discriminator);
        return new(classes, classes is [var only] && only != entry.Reader ? CasesOf(only) : null, CasesOf(entry.Reader));

        UnionCases? CasesOf(Type type) => type.IsDefined(typeof(UnionAttribute), inherit: false) && ContractOf(type) is { } union ? UnionCases.Of(union) : null;
    }

    private JsonTypeInfo? ContractOf(Type type)
    {
        try
        {
            return json.ForStored(type).Options.GetTypeInfo(type);
        }
        catch (Exception failure) when (failure is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            // It only shares its name with a class that is gone, because an entry has a contract.
            return null;
        }
    }

    /// <summary>Returns the classes that an entry may have: that of its name, else that of its discriminator, else those in another namespace.</summary>
    private Type[] ClassesOf(Type? reader, string? name, string? discriminator)
    {
        var own = assemblies.Prepend(reader?.Assembly).OfType<Assembly>().Distinct().ToList();
        if (name is not null && Type.GetType(name, assemblyResolver: null, (_, part, _) => Find(part), throwOnError: false) is { } named)
            return [named];
        var derived = (discriminator is null ? null : json.Options.GetTypeInfo(json.RootOf(reader!)).PolymorphismOptions?.DerivedTypes) ?? [];
        if (derived.FirstOrDefault(type => type.TypeDiscriminator?.ToString() == discriminator).DerivedType is { } listed)
            return [listed];
        return (name ?? discriminator) is { } known ? [.. own.SelectMany(RoomContracts.TypesOf).Where(type => type.Name == SimpleNameOf(known))] : [];

        Type? Find(string part) => own.Concat(own.SelectMany(ReferencesOf)).Select(assembly => assembly.GetType(part)).FirstOrDefault(type => type is not null);
    }
}
