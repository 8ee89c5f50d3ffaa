using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.Loader;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace ClusterActors.Rooms.Json;

/// <summary>Names the class of a history entry, and tells whether a stored entry is for a reader of a type. Thread-safe.</summary>
/// <remarks>
/// An entry is of another class only if that class exists. Any other may have been renamed, so its reader tries it. Stored names are only
/// compared with the reader's type, and never choose what is deserialized.
/// </remarks>
/// <param name="json">The serializer.</param>
/// <param name="assemblies">The assemblies of the rooms, and of their states and calls.</param>
internal sealed class EntryClasses(RoomJson json, IReadOnlyCollection<Assembly> assemblies)
{
    private readonly ConcurrentDictionary<(Type Reader, string? Name, string? Discriminator), bool> _isOther = new();

    /// <summary>Returns the name to store; <see langword="null"/> for a type of .NET or an anonymous type, which a reader may declare differently.</summary>
    public static string? NameOf(Type entry) => RoomContracts.IsFramework(entry) || entry.Name.StartsWith('<') ? null : entry.ToString();

    /// <summary>Whether an entry has a class that is neither the reader's type nor derived from it. A type of .NET gets all entries.</summary>
    /// <param name="reader">The reader's type.</param>
    /// <param name="name">The stored <see cref="NameOf"/>. Version 0.16 stores none, and drops it.</param>
    /// <param name="value">The entry, in which a derived class has its discriminator.</param>
    public bool IsOther(Type reader, string? name, byte[] value)
    {
        if (NameOf(reader) is not { } own || name == own)
            return false;
        var discriminator = DiscriminatorOf(value, json.Options.GetTypeInfo(json.RootOf(reader)).PolymorphismOptions?.TypeDiscriminatorPropertyName);
        return _isOther.GetOrAdd(
            (reader, name, discriminator),
            static (entry, self) => self.ClassesOf(entry.Reader, entry.Name, entry.Discriminator) is [_, ..] classes
                && !Array.Exists(classes, entry.Reader.IsAssignableFrom),
            this);
    }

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

    /// <summary>Returns the classes that an entry may have: that of its name, else that of its discriminator, else those in another namespace.</summary>
    private Type[] ClassesOf(Type reader, string? name, string? discriminator)
    {
        var own = assemblies.Prepend(reader.Assembly).Distinct().ToList();
        if (name is not null && Type.GetType(name, assemblyResolver: null, (_, part, _) => Find(part), throwOnError: false) is { } named)
            return [named];
        var derived = json.Options.GetTypeInfo(json.RootOf(reader)).PolymorphismOptions?.DerivedTypes ?? [];
        if (discriminator is not null && derived.FirstOrDefault(type => type.TypeDiscriminator?.ToString() == discriminator).DerivedType is { } listed)
            return [listed];
        var simple = (name ?? discriminator)?.Split('.', '+')[^1];
        return simple is null ? [] : [.. own.SelectMany(RoomContracts.TypesOf).Where(type => type.Name == simple)];

        Type? Find(string part) => own.Concat(own.SelectMany(ReferencesOf)).Select(assembly => assembly.GetType(part)).FirstOrDefault(type => type is not null);
    }
}
