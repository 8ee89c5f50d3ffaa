using System.Collections;
using ClusterActors.Rooms.Json;

namespace ClusterActors.SignalR.RoomHubs;

/// <summary>Opens the options and maps of F# for the checks of an input. It uses reflection, so that no application needs FSharp.Core.</summary>
internal static class FSharpValues
{
    /// <summary>Returns the content of an option, or <see langword="null"/> if it has none. Any other value stays as it is.</summary>
    public static object? Unwrap(object? value) => value is null || !JsonParts.IsOption(value.GetType())
        ? value
        : Read(value, "IsValueNone") is true ? null : Unwrap(Read(value, "Value"));

    /// <summary>Returns the entries of a map or of an <see cref="IDictionary"/>; <see langword="null"/> for any other value.</summary>
    public static IDictionary? AsDictionary(object value) => value.GetType() is { Name: "FSharpMap`2", Namespace: "Microsoft.FSharp.Collections" }
        ? ((IEnumerable)value).Cast<object>().ToDictionary(pair => Read(pair, "Key")!, pair => Read(pair, "Value"))
        : value as IDictionary;

    private static object? Read(object owner, string property) => owner.GetType().GetProperty(property)?.GetValue(owner);
}
