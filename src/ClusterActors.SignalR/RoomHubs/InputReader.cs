using System.Collections;
using System.Collections.Immutable;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using ClusterActors.Protocol;
using ClusterActors.RoomHubs;
using ClusterActors.Rooms;
using ClusterActors.Rooms.Json;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Why an input is refused.</summary>
/// <param name="Path">The place in the value that was checked, such as <c>.lines[*].name</c>.</param>
/// <param name="Problem">The text for the page.</param>
internal sealed record InputFault(string Path, string Problem)
{
    public InputFault Under(string parent) => this with { Path = parent + Path };

    // Both parts can repeat a name that the page has sent.
    public RoomException ToRefusal() => RoomHub.Refusal(
        Wording.WithoutControls($"The input is invalid at ${Wording.Shortened(Path, 200)}. {Wording.Shortened(Problem, 400)}"), "invalid-argument");
}

/// <summary>Reads a page's input strictly. Thread-safe.</summary>
internal sealed class InputReader
{
    private sealed class ServerOnly<T> : JsonConverter<T>
    {
        public override bool HandleNull => true;

        public override T Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            throw new JsonException("Only the server sets this member.");

        public override void Write(Utf8JsonWriter writer, T value, JsonSerializerOptions options) => throw new NotSupportedException();
    }

    private readonly InputValidator _validator;

    /// <param name="declared">The options of views, with the derived types that a page may name.</param>
    /// <param name="output">The options that describe what pages receive.</param>
    /// <param name="services">The services for validation attributes.</param>
    public InputReader(JsonSerializerOptions declared, JsonSerializerOptions output, IServiceProvider services)
    {
        Contracts = new PageContracts(
            new(declared)
            {
                TypeInfoResolver = declared.TypeInfoResolver!.WithAddedModifier(MakeStrict),
                UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
                RespectRequiredConstructorParameters = false,
                RespectNullableAnnotations = true,
                AllowDuplicateProperties = false,
                AllowOutOfOrderMetadataProperties = true,
                ReferenceHandler = null,

                // A page that receives numbers as strings may send them back.
                NumberHandling = declared.NumberHandling.HasFlag(JsonNumberHandling.WriteAsString) ? declared.NumberHandling : JsonNumberHandling.Strict,
            },
            isInput: true);
        Filter = new InputFilter(Contracts.Options, output);
        _validator = new InputValidator(declared.PropertyNamingPolicy, services);
    }

    public PageContracts Contracts { get; }

    public InputFilter Filter { get; }

    /// <summary>Reads an input, and returns the call that an offer's function creates from it.</summary>
    /// <exception cref="RoomException">The input does not fit its type, or the input or the call breaks a validation rule.</exception>
    public async ValueTask<TCall> ReadCallAsync<TInput, TCall>(
        JsonElement json, AnnotatedType type, Func<TInput, PageCaller, TCall> create, PageCaller caller, CancellationToken cancellation)
    {
        var input = Deserialize<TInput>(Filter.Apply(json, typeof(TInput)));
        if ((FindFault(input, type) ?? await _validator.FindFaultAsync(input, cancellation).ConfigureAwait(false)) is { } ofInput)
            throw ofInput.ToRefusal();
        var call = create(input!, caller);
        return !ReferenceEquals(input, call) && await _validator.FindFaultAsync(call, cancellation).ConfigureAwait(false) is { } ofCall
            ? throw ofCall.ToRefusal()
            : call;
    }

    private static void MakeStrict(JsonTypeInfo contract)
    {
        foreach (var property in contract.Properties.ToList())
        {
            if (property is { Set: null, AssociatedParameter: null })
            {
                // The serializer would skip the value of a member that it cannot set.
                contract.Properties.Remove(property);
            }
            else if (PageContracts.IsServerOnly(property))
            {
                // The serializer would pass it to the constructor, which cannot do without the member.
                property.NumberHandling = null;
                property.CustomConverter = (JsonConverter)Activator.CreateInstance(typeof(ServerOnly<>).MakeGenericType(property.PropertyType))!;
            }
            else if (MustBeSent(property))
            {
                // The serializer requires only members with a setter. That of a constructor's parameter is never called.
                property.Set ??= static (_, _) => { };
                property.IsRequired = true;
            }
        }
    }

    private static bool MustBeSent(JsonPropertyInfo property)
    {
        var isIgnored = property is { Get: null, Set: null };

        // The default of an ImmutableArray throws when it is read.
        var hasDefault = property.AssociatedParameter is { HasDefaultValue: true }
            && !(property.PropertyType.IsGenericType && property.PropertyType.GetGenericTypeDefinition() == typeof(ImmutableArray<>));
        return !isIgnored && !property.IsExtensionData && !property.IsSetNullable && !hasDefault;
    }

    private static bool IsDefined(Enum value)
    {
        var type = value.GetType();
        return Enum.IsDefined(type, value) || (type.IsDefined(typeof(FlagsAttribute), inherit: false)
            && Enum.GetValues(type).Cast<Enum>().Where(value.HasFlag).Aggregate(0UL, (bits, flag) => bits | BitsOf(flag)) == BitsOf(value));

        static ulong BitsOf(Enum flags) => flags.GetTypeCode() == TypeCode.UInt64
            ? Convert.ToUInt64(flags, CultureInfo.InvariantCulture)
            : unchecked((ulong)Convert.ToInt64(flags, CultureInfo.InvariantCulture));
    }

    private static InputFault? FindFaultInLeaf(object? value) => FSharpValues.Unwrap(value) switch
    {
        double number when !double.IsFinite(number) => new("", "The number must be finite."),
        float number => FindFaultInLeaf((double)number),
        Half number => FindFaultInLeaf((double)number),
        Enum name when !IsDefined(name) => new("", $"{name} is not a value of {name.GetType().Name}."),
        _ => null,
    };

    private T? Deserialize<T>(ReadOnlySpan<byte> json)
    {
        try
        {
            return JsonSerializer.Deserialize<T>(json, Contracts.Options);
        }
        catch (JsonException failure)
        {
            // The serializer adds a position in a text that the page has never seen.
            throw new InputFault(failure.Path is ['$', .. var path] ? path : "", failure.Message.Split(" Path: ")[0]).ToRefusal();
        }
        catch (NotSupportedException)
        {
            throw new InputFault("", "A value cannot be created. Give a value of an abstract type its $type.").ToRefusal();
        }
        catch (Exception failure) when (failure is ArgumentException or FormatException or OverflowException)
        {
            // The text of a constructor or a converter is not meant for users.
            throw new InputFault("", "A value is not allowed.").ToRefusal();
        }
    }

    /// <summary>Finds what the serializer lets through: nulls in collections and generic types, NaN, and undefined values of enums.</summary>
    private InputFault? FindFault(object? value, AnnotatedType type)
    {
        if (JsonParts.IsOption(type.Underlying))
            return FindFault(FSharpValues.Unwrap(value), type.Arguments[0] with { IsNullable = true });
        if (value is null)
            return type.IsNullable ? null : new("", "The value must not be null or missing.");

        // A setter can close a cycle.
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var contract = Contracts.Options.GetTypeInfo(type.Underlying);
        return (contract.Kind, value) switch
        {
            (JsonTypeInfoKind.Object, _) => FindFaultInMembers(value, contract.PolymorphismOptions is null ? type : type.As(value.GetType())),
            (JsonTypeInfoKind.Dictionary, _) when FSharpValues.AsDictionary(value) is { } entries =>
                FindFaultInItems(entries.Keys, AnnotatedType.Of(contract.KeyType!, mayBeNull: false))
                ?? FindFaultInItems(entries.Values, type.ItemOf(contract.ElementType!)),
            (JsonTypeInfoKind.Enumerable, IEnumerable items) => FindFaultInItems(items, type.ItemOf(contract.ElementType!)),
            _ => FindFaultInLeaf(value),
        };
    }

    private InputFault? FindFaultInMembers(object value, AnnotatedType type)
    {
        foreach (var (property, member, _) in Contracts.MembersOf(type))
        {
            if (property is { Get: { } get, IsExtensionData: false }
                && (property.CustomConverter is null ? FindFault(get(value), member) : FindFaultInLeaf(get(value))) is { } fault)
            {
                return fault.Under($".{property.Name}");
            }
        }

        return null;
    }

    private InputFault? FindFaultInItems(IEnumerable items, AnnotatedType type)
    {
        foreach (var item in items)
        {
            if (FindFault(item, type) is { } fault)
                return fault.Under("[*]");
        }

        return null;
    }
}
