using ClusterActors.Actors.Worker;
using ClusterActors.ActorTestKit;

namespace ClusterActors.Worker.Tests.Chat;

/// <summary>PROTOCOL.md section 8.5.</summary>
public class ChatHandlerSpecs
{
    private readonly ChatWorker _here = new("here");
    private readonly ChatWorker _there = new("there");

    public ChatHandlerSpecs()
    {
        _here.Others.Add(_there);
        _there.Others.Add(_here);
    }

    [Fact]
    public void A_message_reaches_its_room_on_every_worker_and_no_other_room()
    {
        var ann = _here.Enter("tea", "Ann");
        var bo = _there.Enter("tea", "Bo");
        var cy = _there.Enter("coffee", "Cy");
        Assert.Equal(["event=entered&room=tea&node=here", "event=came&room=tea&name=Ann", "event=came&room=tea&name=Bo"], ann.Heard());
        _ = (bo.Heard(), cy.Heard());

        _here.Take(ann, "op=say&id=1&text=a %26 b");

        string[] said = ["event=said&room=tea&name=Ann&id=1&at=1000&text=a %26 b"];
        Assert.Equal(said, ann.Heard());
        Assert.Equal(said, bo.Heard());
        Assert.Empty(cy.Heard());
    }

    [Fact]
    public void A_client_that_reconnects_to_another_worker_gets_missed_messages_and_is_not_announced()
    {
        var ann = _here.Enter("tea", "Ann");
        var bo = _there.Enter("tea", "Bo");
        _here.Lose(ann);
        _there.Take(bo, "op=say&id=1&text=still there?");
        _ = (ann.Heard(), bo.Heard());

        var again = new ChatClient(7);
        _there.Take(again, "op=enter&room=tea&name=Ann&again=1");

        Assert.Equal(["event=said&room=tea&name=Bo&id=1&at=1000&text=still there?", "event=entered&room=tea&node=there"], again.Heard());
        Assert.Empty(ann.Heard());
        Assert.Empty(bo.Heard());
    }

    [Fact]
    public void Entering_another_room_leaves_the_first_room()
    {
        var ann = _here.Enter("tea", "Ann");
        var bo = _there.Enter("tea", "Bo");
        _here.Take(ann, "op=enter&room=coffee&name=Ann");
        _ = (ann.Heard(), bo.Heard());

        _there.Take(bo, "op=say&id=1&text=gone");

        Assert.Empty(ann.Heard());
    }

    [Theory]
    [InlineData("op=say&id=x&text=hi", "event=refused&id=x&msg=you are in no room: enter one first")]
    [InlineData("hello", "event=refused&msg='hello' is not name%3Dvalue")]
    [InlineData("op=enter&name=Ann", "event=refused&msg=unknown request; expected op%3Denter%26room%3DR%26name%3DN, op%3Dsay%26text%3DT or op%3Dleave")]
    [InlineData("op=enter&room= &name=Ann", "event=refused&msg=room ' ' must have 1-40 characters, and no control characters")]
    [InlineData("op=enter&room=$rooms/table/7&name=Ann", "event=refused&msg=room '$rooms/table/7' must not begin with $rooms/ or $hubs")]
    [InlineData("op=enter&room=$hubs/shop&name=Ann", "event=refused&msg=room '$hubs/shop' must not begin with $rooms/ or $hubs")]
    [InlineData("op=say&id=a b&text=hi", "event=refused&id=a b&msg=id 'a b' must be 1-64 characters of A-Z a-z 0-9 _ -")]
    [InlineData("op=say&text=", "event=refused&msg=text has 0 characters; it must have 1-2000")]
    public void An_invalid_message_is_refused_with_the_expected_format(string message, string answer)
    {
        var client = new ChatClient(1);

        _here.Take(client, message);

        Assert.Equal([answer], client.Heard());
    }

    [Fact]
    public void An_overloaded_worker_refuses_a_message_and_delivers_it_to_no_client()
    {
        var ann = _here.Enter("tea", "Ann");
        var bo = _here.Enter("tea", "Bo");
        _ = (ann.Heard(), bo.Heard());
        _here.IsOverloaded = true;

        _here.Take(ann, "op=say&id=1&text=hi");

        Assert.Equal(["event=refused&id=1&msg=too many messages are in flight; try again"], ann.Heard());
        Assert.Empty(bo.Heard());
    }

    [Fact]
    public void An_operator_can_post_a_message_and_a_wrong_format_is_explained()
    {
        var ann = _here.Enter("tea", "Ann");
        _ = ann.Heard();

        Assert.Contains("event=said&room=R&name=N&text=T", _here.Hand("operator", "event=hello").Reason, StringComparison.Ordinal);
        Assert.True(_here.Hand("operator", "event=said&room=tea&name=Operator&text=We restart at noon").IsAnswered);

        Assert.EndsWith("&at=1000&text=We restart at noon", Assert.Single(ann.Heard()), StringComparison.Ordinal);
    }

    [Fact]
    public void An_authenticated_client_appears_under_its_user_name()
    {
        var client = new ChatClient(1) { Admission = ClientAdmission.Accept(new string('a', 50)) };
        _here.Take(client, "op=enter&room=tea&name=Bo");

        _here.Take(client, "op=say&id=1&text=hi");

        Assert.Contains($"&name={new string('a', 40)}&", client.Heard()[^1], StringComparison.Ordinal);
    }

    [Fact]
    public void Events_from_an_exchange_reach_only_local_members()
    {
        var (ann, bo) = (_here.Enter("tea", "Ann"), _there.Enter("tea", "Bo"));
        _ = (ann.Heard(), bo.Heard());

        Assert.True(_here.Hand("w-old", "event=came&room=tea&name=Cy").IsAnswered);
        Assert.True(_here.Hand("w-old", "event=said&room=tea&name=Cy&id=7&at=900&text=hi").IsAnswered);

        Assert.Equal(["event=came&room=tea&name=Cy", "event=said&room=tea&name=Cy&id=7&at=900&text=hi"], ann.Heard());
        Assert.Empty(bo.Heard());
    }

    [Fact]
    public void A_client_that_enters_gets_the_last_50_lines()
    {
        var ann = _here.Enter("tea", "Ann");
        for (var i = 0; i < 60; i++)
            _here.Take(ann, $"op=say&id={i}&text=hi");

        var heard = _there.Enter("tea", "Bo").Heard();

        Assert.Equal(52, heard.Length);
        Assert.Contains("&id=10&", heard[0], StringComparison.Ordinal);
        Assert.Equal("event=entered&room=tea&node=there", heard[50]);
    }
}
