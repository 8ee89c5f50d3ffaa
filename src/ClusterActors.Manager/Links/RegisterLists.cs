using System.Collections.Immutable;
using System.Globalization;
using ClusterActors.Gateway.Links;
using ClusterActors.Manager.Leadership.Registers;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Manager.Links;

/// <summary>
/// The list of registers inside action 49 (PROTOCOL.md section 4.8): <c>name=epoch:revision:value,name=epoch:revision:value</c>, encoded as in
/// <see cref="ListItems"/>.
/// </summary>
internal static class RegisterLists
{
    /// <summary>Writes registers. An empty list is an empty string.</summary>
    public static string Write(ImmutableArray<Register> registers) => string.Join(',', registers.Select(register => string.Create(
        CultureInfo.InvariantCulture,
        $"{ListItems.Encode(register.Name)}={register.Epoch}:{register.Revision}:{ListItems.Encode(register.Value ?? "")}")));

    /// <summary>Reads registers. Returns null if one is malformed or listed twice.</summary>
    public static ImmutableArray<Register>? Read(string text)
    {
        if (text.Length == 0)
            return [];
        var registers = ImmutableArray.CreateBuilder<Register>();
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var entry in text.Split(','))
        {
            if (ReadOne(entry) is not { } register || !names.Add(register.Name))
                return null;
            registers.Add(register);
        }

        return registers.ToImmutable();
    }

    private static Register? ReadOne(string entry)
    {
        var equals = entry.IndexOf('=', StringComparison.Ordinal);
        if (equals < 0 || ListItems.ReadName(entry[..equals]) is not { } name)
            return null;
        var parts = entry[(equals + 1)..].Split(':', 3);
        if (parts.Length != 3
            || !LeadershipLists.TryReadNumber(parts[0], LeadershipFields.MaxNumber, out var epoch)
            || !LeadershipLists.TryReadNumber(parts[1], LeadershipFields.MaxNumber, out var revision)
            || ListItems.Decode(parts[2]) is not { } value
            || (revision == 0 ? value.Length > 0 : !RegisterRequest.IsValue(value)))
            return null;
        return new Register(name, epoch, revision, revision == 0 ? null : value);
    }
}
