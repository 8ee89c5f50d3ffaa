using System.Text;
using ClusterActors.Core.Configuration;
using ClusterActors.Protocol.Access;
using ClusterActors.Web.Http;

namespace ClusterActors.Web.Tests.Http;

public class AccessRulesSpecs
{
    private const string Servers = "secret-of-the-servers";
    private const string Operators = "secret-of-the-operators";
    private const string Viewers = "secret-of-the-viewers";

    [Theory]
    //          secrets: s, o, v   anonymousView insecure loopback | everyone, and who shows the secret of servers, operators, viewers
    [InlineData("", true, false, true, AccessScope.Operator, "---")] // as the console is
    [InlineData("", true, false, false, AccessScope.Viewer, "---")]
    [InlineData("", true, true, false, AccessScope.Operator, "---")]
    [InlineData("s", true, false, true, AccessScope.Viewer, "o--")]
    [InlineData("s", false, false, true, AccessScope.Anonymous, "o--")]
    [InlineData("s", true, true, true, AccessScope.Viewer, "o--")] // on its way to a secret
    [InlineData("so", true, false, false, AccessScope.Viewer, "oo-")]
    [InlineData("sov", false, false, false, AccessScope.Anonymous, "oov")]
    public void The_configured_secrets_determine_anonymous_and_signed_in_access_scopes(string secrets, bool anonymousView, bool insecure, bool onLoopback, AccessScope everyone, string proven)
    {
        ArgumentNullException.ThrowIfNull(secrets);
        var rules = AccessRules.Of(
            () => new SecuritySettings
            {
                Secret = Secret('s', Servers),
                OperatorSecret = Secret('o', Operators),
                ViewerSecret = Secret('v', Viewers),
                AnonymousView = anonymousView,
                Insecure = insecure,
            },
            onLoopback);

        Assert.Equal(everyone, rules.AnonymousScope);
        Assert.Equal(proven, string.Concat(new[] { Servers, Operators, Viewers }.Select(shown => rules.SignIn(shown + "\n", "ann")?.Scope switch
        {
            AccessScope.Operator => 'o',
            AccessScope.Viewer => 'v',
            _ => '-',
        })));
        Assert.Null(rules.SignIn("secret-of-somebody-else", "ann"));
        Assert.Null(rules.SignIn("", "ann"));

        SharedSecret? Secret(char which, string text) =>
            secrets.Contains(which, StringComparison.Ordinal) && SharedSecret.TryCreate(Encoding.UTF8.GetBytes(text), out var secret, out _) ? secret : null;
    }

    [Theory]
    [InlineData("GET", "/", 0)]
    [InlineData("GET", "/app.js", 0)]
    [InlineData("POST", "/api/v1/session", 0)]
    [InlineData("GET", "/metrics", 1)]
    [InlineData("GET", "/api/v1/fleet", 1)]
    [InlineData("GET", "/API/v1/fleet", 1)]
    [InlineData("POST", "/api/v1/allocations", 1)]
    [InlineData("POST", "/api/v1/authority", 2)]
    [InlineData("GET", "/api/v1/servers/worker-1/clients", 2)] // it tells of people
    [InlineData("GET", "/api/v1/servers/worker-1/Clients/", 2)]
    [InlineData("GET", "/api/v1/rooms/", 1)]
    [InlineData("GET", "/api/v1/rooms/list", 2)]
    [InlineData("HEAD", "/API/v1/Rooms/show/", 2)]
    [InlineData("GET", "/api/v1/jobs", 2)]
    [InlineData("GET", "/api/v1/projections", 2)]
    [InlineData("HEAD", "/API/v1/Schedules/", 2)]
    [InlineData("POST", "/api/v1/schedules/run", 2)]
    [InlineData("POST", "/api/v1/push/messages", 3)]
    [InlineData("GET", "/API/v1/Push/presence", 3)]
    [InlineData("POST", "/api/v1/pushy", 2)]
    [InlineData("DELETE", "/api/v1/anything", 2)]
    [InlineData("POST", "/", 2)]
    public void The_required_access_depends_on_the_method_and_path(string method, string path, int need) => Assert.Equal((RequiredAccess)need, Guard.RequiredAccessOf(method, path));

    [Fact]
    public void The_sign_in_delay_grows_to_a_maximum_and_resets_after_a_quiet_period()
    {
        var now = DateTimeOffset.UnixEpoch;
        var wrong = SignInBackoff.None.Add(now);
        Assert.Equal(TimeSpan.FromMilliseconds(100), wrong.Wait);
        for (var count = 0; count < 2000; count++)
            wrong = wrong.Add(now);
        Assert.Equal(SignInBackoff.MaxDelay, wrong.Wait);
        Assert.Equal(TimeSpan.FromMilliseconds(100), wrong.Add(now + SignInBackoff.ResetAfter + TimeSpan.FromTicks(1)).Wait);
    }
}
