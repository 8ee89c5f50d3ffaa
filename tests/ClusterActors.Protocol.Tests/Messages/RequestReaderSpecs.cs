using System.Text;
using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

/// <summary>Requests are read by parameter name, and enums by their names on the wire.</summary>
public class RequestReaderSpecs
{
    [Theory]
    [InlineData("action=8&port=x&drain=y&epoch=z", "port 'x' must be")]
    [InlineData("action=8&drain=y&port=x&epoch=z", "drain 'y' must be")]
    [InlineData("action=8&epoch=z&drain=y&port=x", "epoch 'z' must be")]
    [InlineData("action=8&drain=y", "drain 'y' must be")]
    [InlineData("action=8&count=x", "action 8 needs port")]
    public void The_first_invalid_parameter_is_reported_before_a_missing_one(string payload, string error)
    {
        Assert.False(MessageReader.TryRead(Encoding.UTF8.GetBytes(payload), out _, out var refusal));

        Assert.StartsWith(error, refusal!.Msg, StringComparison.Ordinal);
    }

    [Fact]
    public void The_names_of_enums_on_the_wire_stay_the_same()
    {
        AssertNames<AccessScope>("anonymous viewer operator node");
        AssertNames<AckLevel>("local one all");
        AssertNames<AckRefusal>("fenced behind waits broken");
        AssertNames<BackupOrder>("scrub restore adopt keep discard");
        AssertNames<DataChangeKind>("put remove expire reset");
        AssertNames<FetchKind>("entries log");
        AssertNames<FleetEventKind>("unknown came up late unreachable gone draining authority no-authority command refused adopted degraded serving broken");
        AssertNames<MemberState>("none up unreachable leaving");
        AssertNames<OriginState>("serving elsewhere degraded restoring waiting broken unknown");
        AssertNames<ServerState>("up late unreachable draining gone");
        AssertNames<StreamUse>("copy read forward import");
    }

    private static void AssertNames<T>(string names)
        where T : struct, Enum
    {
        Assert.Equal(names.Split(' '), Enum.GetValues<T>().Select(WireNames.Of));
        Assert.Equal(Enum.GetValues<T>(), names.Split(' ').Select(name => WireNames.Parse<T>(name)!.Value));
        Assert.Null(WireNames.Parse<T>(names.Split(' ')[0].ToUpperInvariant()));
    }
}
