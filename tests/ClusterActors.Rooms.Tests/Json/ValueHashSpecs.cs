using System.Globalization;
using System.Numerics;
using System.Text.Json;
using ClusterActors.Rooms.Json;

namespace ClusterActors.Rooms.Tests;

public class ValueHashSpecs
{
    private sealed class Stamp
    {
        public string Nonce => Guid.NewGuid().ToString();
    }

    private sealed record Stamped(Stamp Stamp);

    private union Payment(Stamp, int);

    // Version 0.16 has computed these on .NET 10.
    [Theory]
    [InlineData("0", "175e1ce821d6d552c72e4965ecd572a9")]
    [InlineData("-7", "17082778676be77179def2334a617b05")]
    [InlineData("2147483647", "a7154be5abf5edca0bac417439901965")]
    [InlineData("-2147483648", "c6b3203d7cb8c2add2a1fb0a164499c9")]
    [InlineData("4294967296", "e6b48c7a6b4fb442dccb68fecfc313e0")]
    [InlineData("-100000000000000000000", "097f157f5b6708504adb130c6896fde8")]
    public void A_large_integer_keeps_its_stored_hash(string number, string hash) =>
        Assert.Equal(hash, ValueHash.Of(new object[] { BigInteger.Parse(number, CultureInfo.InvariantCulture) })?.ToString("x32", null));

    [Fact]
    public void A_call_with_a_computed_property_keeps_the_simple_names_of_its_stored_hash()
    {
        var call = new Stamped(new Stamp());
        var carrier = new JsonCarrier(new RoomJson(new JsonSerializerOptions(), []), typeof(Stamped), "call");

        var hash = carrier.HashOfValue(JsonSerializer.SerializeToUtf8Bytes(call, carrier.Written));

        Assert.Equal(ValueHash.Of(call), hash);
        Assert.NotEqual(ValueHash.Of(call, hasFullNames: true), hash);
    }

    [Fact]
    public void A_union_needs_the_hash_if_one_of_its_cases_does() =>
        Assert.True(ValueHash.IsNeededFor(JsonSerializerOptions.Default.GetTypeInfo<Payment>()));
}
