using System.Text;
using ClusterActors.Rooms.Records;
using ClusterActors.Rooms.Requests;

namespace ClusterActors.Rooms.Tests;

public class RequestKindSpecs
{
    private static readonly SerializedCall Bid = new("Bid", "{}"u8.ToArray());
    private static readonly JobAttempt Attempt = new(Run: 7, Number: 2);

    // Each request with its kind, call, payload and numbers, as released workers read them.
    private static readonly (RequestBody Body, string Wire)[] Requests =
    [
        (new CallRequest(Bid), "0|Bid|{}|(0, 0)"),
        (new DeleteRequest(sender: null), "1|||(0, 0)"),
        (new DeleteRequest(Attempt), "1|||(7, 2)"),
        (new ForcedDeleteRequest(), "1||true|(0, 0)"),
        (new WakeRequest(token: 42), "2||42|(0, 0)"),
        (new KeepAliveRequest(), "3|||(0, 0)"),
        (new OneWayRequest(Bid, new CallPosition(5, 6)), "4|Bid|{}|(5, 6)"),
        (new EndOfStreamRequest(new CallPosition(5, 6)), "5|||(5, 6)"),
        (new SubscribeRequest(new Subscription("c", "ann", 3)), """6||{"connectionId":"c","user":"ann","ticket":3}|(0, 0)"""),
        (new UnsubscribeRequest(new Subscription("c", null, 3)), """7||{"connectionId":"c","user":null,"ticket":3}|(0, 0)"""),
        (new StartRequest(), "8|||(0, 0)"),
        (new ResolveRequest(new Resolution(Drops: true, "ab")), """9||{"drops":true,"key":"ab"}|(0, 0)"""),
        (new WatchRequest(new WatchPoll(1, 2, new() { [3] = "view" }, [4])), """10||{"feed":1,"sequence":2,"added":{"3":"view"},"removed":[4]}|(0, 0)"""),
        (new BeginJobRequest(run: 7), "11|||(7, 0)"),
        (new CompleteJobRequest(Attempt), "12|||(7, 2)"),
        (new FailJobRequest(Attempt, "Boom"), "12||Boom|(7, 2)"),
        (new JobCallRequest(Bid, Attempt), "13|Bid|{}|(7, 2)"),
        (new ResumeRequest(token: 42), "14||42|(0, 0)"),
        (new AttemptRequest(new AttemptReport(7, 2, AttemptEvent.FailedPermanently, "No")), """15||{"run":7,"attempt":2,"event":2,"error":"No"}|(0, 0)"""),
        (new JobGivenUpRequest(run: 7), "16||7|(0, 0)"),
        (new DecideRequest(new WorkDecision(WorkAction.Drop, "ab")), """17||{"action":2,"key":"ab"}|(0, 0)"""),
        (new UserDeleteRequest(Attempt), "31|||(7, 2)"),
        (new CheckReaderRequest(), "32|||(0, 0)"),
        (new ProjectRequest(token: 42), "35||42|(0, 0)"),
        (new CallRequest(Bid) { MustExist = true }, "36|Bid|{}|(0, 0)"),
    ];

    [Fact]
    public void Each_request_keeps_its_wire_format_and_is_read_as_the_same_case() => Assert.All(Requests, request =>
    {
        var wire = request.Body.Wire;

        Assert.Equal(request.Wire, $"{(int)wire.Kind}|{wire.Call}|{Encoding.UTF8.GetString(wire.Payload)}|{wire.Numbers}");
        Assert.IsType(request.Body.GetType(), RequestBody.Decode(wire));
    });

    [Fact]
    public void The_table_covers_every_kind_but_the_envelope() =>
        Assert.Equal([RequestKind.Enveloped], Enum.GetValues<RequestKind>().Except(Requests.Select(request => request.Body.Kind)));

    [Theory]
    [InlineData(200, "anything")]
    [InlineData(9, """{"drops":true,"key":null,"later":1}""")]
    public void A_request_of_a_later_version_is_forwarded_unchanged(byte kind, string payload)
    {
        var wire = new WireBody((RequestKind)kind, "", Encoding.UTF8.GetBytes(payload), (1, 2));

        Assert.Same(wire, RequestBody.Decode(wire).Wire);
    }

    [Theory]
    [InlineData(200, "", RoomError.Unknown)]
    [InlineData(6, "{", RoomError.Failed)]
    [InlineData(10, "null", RoomError.Failed)]
    public async Task A_request_that_cannot_be_read_is_refused(byte kind, string payload, RoomError error)
    {
        await using var rooms = new RoomHarness();
        var body = RequestBody.Decode(new WireBody((RequestKind)kind, "", Encoding.UTF8.GetBytes(payload)));

        var failure = await Assert.ThrowsAsync<RoomException>(() => rooms.Runtime.Caller.SendAsync(RoomHarness.Key, body));

        Assert.Equal(error, failure.Error);
    }
}
