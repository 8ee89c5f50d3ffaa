using System.Collections;
using System.Collections.Concurrent;
using System.ComponentModel.DataAnnotations;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using ClusterActors.Rooms.Json;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Enforces the validation attributes and the <see cref="IValidatableObject"/> of a value and all its parts, also asynchronous ones.</summary>
/// <remarks>
/// <see cref="Validator"/> alone sees neither nested values nor the attributes of a record's parameters. This uses reflection, because
/// a call that an offer's function has created needs no contract for pages. Thread-safe.
/// </remarks>
/// <param name="naming">Gives members the names that a page knows.</param>
/// <param name="services">The services of the application.</param>
internal sealed class InputValidator(JsonNamingPolicy? naming, IServiceProvider services)
{
    /// <summary>A property or a field. Its parts are read from where they are stored, because a getter can create new ones without end.</summary>
    private sealed record Member(MemberInfo Info, string Path, string DisplayName, ValidationAttribute[] Rules, MemberInfo? Storage);

    /// <summary>What to check in the values of a type. <c>Default</c> is that of a struct, which need not be enumerable.</summary>
    private sealed record Plan(Member[] Members, ValidationAttribute[] Rules, bool HasItems, object? Default);

    /// <summary>The state of one validation. It has a scope only if a rule asks for a service.</summary>
    private sealed class Visit(IServiceProvider services, CancellationToken cancellation) : IServiceProvider, IAsyncDisposable
    {
        private readonly Lock _lock = new();
        private AsyncServiceScope? _scope;

        public CancellationToken Cancellation => cancellation;

        public HashSet<object> Seen => field ??= new(ReferenceEqualityComparer.Instance);

        public object? GetService(Type serviceType)
        {
            // The asynchronous rules of one member run concurrently.
            lock (_lock)
                return (_scope ??= services.CreateAsyncScope()).ServiceProvider.GetService(serviceType);
        }

        public ValueTask DisposeAsync() => _scope?.DisposeAsync() ?? default;
    }

    private const string Invalid = "The value is not valid.";

    private readonly ConcurrentDictionary<Type, Plan?> _plans = new();

    /// <summary>Returns the first rule that a value breaks. It throws what a rule throws.</summary>
    public async ValueTask<InputFault?> FindFaultAsync(object? value, CancellationToken cancellation)
    {
        var visit = new Visit(services, cancellation);
        await using (visit.ConfigureAwait(false))
            return await FindFaultAsync(value, visit).ConfigureAwait(false);
    }

    private static bool IsLeaf(Type type) => (Nullable.GetUnderlyingType(type) ?? type) is var kind
        && (kind.IsEnum || kind == typeof(string) || kind == typeof(byte[]) || (RoomContracts.IsFramework(kind) && kind.IsValueType && !kind.IsGenericType));

    private static object? ValueOf(MemberInfo member, object owner) =>
        FSharpValues.Unwrap(member is FieldInfo field ? field.GetValue(owner) : ((PropertyInfo)member).GetValue(owner));

    private static MemberInfo? StorageOf(MemberInfo member) =>
        RoomContracts.FieldOf(member) ?? (member is PropertyInfo { CanWrite: true } || RoomContracts.IsFramework(member.DeclaringType!) ? member : null);

    // A derived record passes its parameter on to the base that has the attributes.
    private static IEnumerable<ParameterInfo> ParametersOf(Type? type, string name) => type is null
        ? []
        : type.GetConstructors(RoomContracts.Declared).SelectMany(constructor => constructor.GetParameters())
            .Where(parameter => name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)).Concat(ParametersOf(type.BaseType, name));

    private static async ValueTask<InputFault?> CheckAsync(object? value, ValidationAttribute[] rules, ValidationContext context, Visit visit)
    {
        List<ValidationResult> broken = [];
        try
        {
            var isValid = Array.Exists(rules, rule => rule is AsyncValidationAttribute)
                ? await Validator.TryValidateValueAsync(value, context, broken, rules, visit.Cancellation).ConfigureAwait(false)
                : Validator.TryValidateValue(value, context, broken, rules);
            return isValid ? null : new("", broken[0].ErrorMessage ?? Invalid);
        }
        catch (OverflowException)
        {
            // A range converts the value to the type of its limits.
            return new("", "The number is out of range.");
        }
    }

    private Plan? PlanOf(Type type)
    {
        var hasItems = type.IsAssignableTo(typeof(IEnumerable));

        // Of the other types of .NET, only tuples and pairs hold values of the application.
        var hasMembers = !RoomContracts.IsFramework(type) || type.IsAssignableTo(typeof(ITuple)) || type.Name == typeof(KeyValuePair<,>).Name;
        if (IsLeaf(type) || !(hasItems || hasMembers))
            return null;
        var plan = new Plan(
            hasMembers ? [.. MembersOf(type)] : [],
            [.. type.GetCustomAttributes<ValidationAttribute>()],
            hasItems,
            hasItems && type.IsValueType ? RuntimeHelpers.GetUninitializedObject(type) : null);
        return plan is { Members: [], Rules: [], HasItems: false } && !type.IsAssignableTo(typeof(IValidatableObject)) ? null : plan;
    }

    private IEnumerable<Member> MembersOf(Type type)
    {
        foreach (var member in type.GetMembers(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic))
        {
            var (memberType, isPublic) = member switch
            {
                PropertyInfo { GetMethod: { } getter } property when getter.GetParameters() is [] => (property.PropertyType, getter.IsPublic),
                FieldInfo field => (field.FieldType, field.IsPublic),
                _ => (null, false),
            };

            // A page cannot correct a member that it cannot set.
            if (memberType is null || !(isPublic || member.IsDefined(typeof(JsonIncludeAttribute)))
                || member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition is JsonIgnoreCondition.Always or JsonIgnoreCondition.WhenReading)
            {
                continue;
            }

            Attribute[] attributes = [.. member.GetCustomAttributes(), .. ParametersOf(type, member.Name).SelectMany(each => each.GetCustomAttributes())];
            ValidationAttribute[] rules = [.. attributes.OfType<ValidationAttribute>()];
            var storage = IsLeaf(memberType) ? null : StorageOf(member);
            if (storage is not null || rules is not [])
            {
                var name = member.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name ?? naming?.ConvertName(member.Name) ?? member.Name;
                yield return new(member, $".{name}", attributes.OfType<DisplayAttribute>().FirstOrDefault()?.GetName() ?? member.Name, rules, storage);
            }
        }
    }

    private ValueTask<InputFault?> FindFaultAsync(object? value, Visit visit)
    {
        value = FSharpValues.Unwrap(value);
        return value is null || _plans.GetOrAdd(value.GetType(), static (type, self) => self.PlanOf(type), this) is not { } plan || !visit.Seen.Add(value)
            ? default
            : FindFaultAsync(value, plan, visit);
    }

    private async ValueTask<InputFault?> FindFaultAsync(object value, Plan plan, Visit visit)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        foreach (var (member, path, displayName, rules, storage) in plan.Members)
        {
            var context = rules is [] ? null : new ValidationContext(value, displayName, visit, items: null) { MemberName = member.Name };
            var fault = context is null ? null : await CheckAsync(ValueOf(member, value), rules, context, visit).ConfigureAwait(false);
            if ((fault ?? (storage is null ? null : await FindFaultAsync(ValueOf(storage, value), visit).ConfigureAwait(false))) is { } found)
                return found.Under(path);
        }

        if (plan.HasItems && !value.Equals(plan.Default))
        {
            foreach (var item in (value as IDictionary)?.Values ?? (IEnumerable)value)
            {
                if (await FindFaultAsync(item, visit).ConfigureAwait(false) is { } found)
                    return found.Under("[*]");
            }
        }

        // As in ASP.NET Core, the rules of a whole object can rely on valid members.
        if (plan.Rules is not [] && await CheckAsync(value, plan.Rules, new(value, visit, items: null), visit).ConfigureAwait(false) is { } ofWhole)
            return ofWhole;
        var broken = value is IAsyncValidatableObject later
            ? await later.ValidateAsync(new(value, visit, items: null), visit.Cancellation).FirstOrDefaultAsync(IsBroken, visit.Cancellation)
                .ConfigureAwait(false)
            : (value as IValidatableObject)?.Validate(new(value, visit, items: null))?.FirstOrDefault(IsBroken);
        return broken is null ? null : new("", broken.ErrorMessage ?? Invalid);

        static bool IsBroken(ValidationResult result) => result != ValidationResult.Success;
    }
}
