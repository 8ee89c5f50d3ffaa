using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Configuration;
using Akka.Dispatch;
using Akka.Hosting;
using ClusterActors.Actors.Configuration;
using ClusterActors.ActorTestKit;
using ClusterActors.Core.Configuration;
using ClusterActors.Core.Configuration.Hocon;
using ClusterActors.Membership;
using ClusterActors.Membership.Configuration;
using ClusterActors.Membership.Leases;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ClusterActors.Actors.Tests.Membership;

/// <summary>What becomes of the section <c>akka</c>, before any actor system exists.</summary>
public sealed class AkkaSectionSpecs : IDisposable
{
    private const string Tcp = "akka.remote.dot-netty.tcp";
    private const string PlainTransport = $"{Tcp}.transport-class = \"Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote\"";
    private const string Secret = "secret";

    private static readonly MemberWorkload UsersActors = new([], "akka.cluster.sharding.use-lease = ours", _ => Task.CompletedTask) { HasUsersActors = true };

    private readonly TemporaryFiles _files = new();
    private readonly List<string> _warnings = [];

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(PlainTransport, "security.secretFile selects the transport", Secret)]
    [InlineData("akka.remote.enabled-transports = [akka.remote.dot-netty.tcp, akka.remote.dot-netty.udp]", "akkaPort is the only Akka port", Secret)]
    [InlineData("akka.remote.enabled-transports = [akka.remote.other]", "akkaPort is the only Akka port")]
    [InlineData("akka.actor.provider = cluster", "does not check security.secretFile", Secret, "akkaMember=off")]
    [InlineData("akka.remote.untrusted-mode = on", "keeps other peers out")]
    [InlineData($"{Tcp}.hostname = localhost", "listens where clustersPort does", "host=10.0.0.7", "security.insecure=on")]
    [InlineData("akka.loglevel = LOUD", "Akka.NET refuses it")]
    [InlineData("akka.loglevel = LOUD", "Akka.NET refuses it", "clustersSwitch=0")]
    [InlineData("akka.loggers = [\"Shop.Logger, Shop\"]", "the type Shop.Logger, Shop was not found")]
    [InlineData("akka.loggers = [\"Akka.Event.Missing\"]", "the type Akka.Event.Missing was not found")]
    [InlineData("akka.logger-formatter = \"Shop.Formatter, Shop\"", "Could not load type")]
    [InlineData("akka.cluster.gossip-interval = \"00:00:01\"", "a duration in Akka's form")]
    [InlineData("akka.cluster.gossip-interval = 0s", "cannot be turned off")]
    [InlineData("akka.cluster.seed-node-timeout = off", "Akka.NET refuses it")]
    [InlineData("akka.cluster.failure-detector.acceptable-heartbeat-pause = \"00:00:10\"", "a duration in Akka's form")]
    [InlineData("akka.remote.watch-failure-detector.min-std-deviation = off", "Akka.NET refuses it")]
    [InlineData("akka.remote.transport-failure-detector.acceptable-heartbeat-pause = long", "a duration in Akka's form")]
    [InlineData("akka.cluster.sharding.state-store-mode = disk", "Akka.NET refuses it")]
    [InlineData("akka.cluster.min-nr-of-members = many", "a number")]
    [InlineData("akka.cluster.log-info = maybe", "on or off")]
    [InlineData("akka.cluster.roles = backend", "[backend]")]
    [InlineData("akka.cluster.failure-detector = 5s", "it is a section")]
    [InlineData("akka.cluster.use-dispatcher = mine", "no such dispatcher")]
    [InlineData($"{Tcp}.maximum-frame-size = 1000b", "at least 32000b")]
    [InlineData($"{Tcp}.port = high", "a number")]
    [InlineData("akka.actor.default-dispatcher.type = Fast", "Akka.NET refuses it")]
    [InlineData("akka.coordinated-shutdown.phases.service-unbind.depends-on = [service-stop]", "Akka.NET refuses it")]
    public void A_value_that_the_node_cannot_run_with_is_refused_with_its_key_and_line(string line, string reason, params string[] sets)
    {
        var error = Assert.Single(Loading.Errors(() => Check($"akka.actor.ask-timeout = 3s\n{line}", sets)));

        Assert.Equal(line.Split(' ')[0], error.Key);
        Assert.EndsWith("node.hocon line 2", error.Source, StringComparison.Ordinal);
        Assert.Contains(reason, error.Sentence, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(PlainTransport)]
    [InlineData($"{Tcp} {{ port = 8081, public-port = 18081, public-hostname = nat.example, hostname = 10.0.0.7 }}", Secret, "host=10.0.0.7")]
    [InlineData("akka.actor.provider = \"Akka.Cluster.ClusterActorRefProvider, Akka.Cluster\"", Secret)]
    [InlineData("akka { loglevel = off, log-dead-letters = on, loggers = [], coordinated-shutdown.exit-clr = on }")]
    [InlineData("akka.remote { log-remote-lifecycle-events = DEBUG, log-frame-size-exceeding = 1000b, enabled-transports = [akka.remote.dot-netty.tcp] }")]
    [InlineData("akka.cluster { allow-weakly-up-members = off, seed-nodes = [], split-brain-resolver.down-all-when-unstable = 15s }")]
    [InlineData("akka.cluster.sharding { passivate-idle-entity-after = off, coordinator-state.write-majority-plus = all }")]
    [InlineData("akka.actor { internal-dispatcher = akka.actor.default-dispatcher, default-dispatcher.throughput = 5 }")]
    [InlineData("akka.cluster.gossip-interval = unread", "clustersSwitch=0")]
    [InlineData("akka.loggers = [\"Akka.Event.DefaultLogger\"]")]
    [InlineData("akka.cluster.failure-detector.implementation-class = Akka.Remote.DeadlineFailureDetector")]
    [InlineData("akka { my-dispatcher.type = Dispatcher, actor.internal-dispatcher = akka.my-dispatcher }")]
    public void A_valid_value_has_no_warning(string line, params string[] sets) => Assert.Empty(Check(line, sets));

    [Fact]
    public void All_defaults_of_Akka_and_its_cluster_modules_pass_the_check()
    {
        var written = HoconSection.Of(AkkaConfigConversion.Leaves(AkkaDefaults.All, new HoconOrigin("defaults", 0)));
        var journal = new SettingsJournal();
        Assert.All(
            ["akka.scheduler.implementation", $"{Tcp}.transport-class", "akka.cluster.gossip-interval"], key => Assert.NotNull(written.Find(key)));

        AkkaValues.Check(written, journal);
        AkkaValues.CheckDispatchers(written, Config.Empty, journal);
        AkkaValues.TryOut(written, Config.Empty, journal);

        Assert.Null(Record.Exception(journal.ThrowIfRefused));
    }

    [Theory]
    [InlineData("actor:serialization-bindings:System.Object", "actor.serialization-bindings")]
    [InlineData("Actor:Serialization-Bindings:\"System.Object\"", "actor.serialization-bindings")]
    [InlineData("actor.serialization-bindings.System.Object", "actor.serialization-bindings")]
    [InlineData("actor.serialization-identifiers:System.Object", "actor.serialization-identifiers")]
    [InlineData("actor:mailbox:requirements:System.Object", "actor.mailbox.requirements")]
    [InlineData("persistence:journal:sql:event-adapter-bindings:System.Object", "persistence.journal.sql.event-adapter-bindings")]
    public void The_name_of_a_type_is_one_key_in_the_configuration_of_a_host(string key, string section)
    {
        var host = new ConfigurationBuilder().AddInMemoryCollection([new($"ClusterActors:akka:{key}", "mine")]).Build();

        var (name, value) = Assert.Single(ConfigurationLoader.Load(host).Akka.GetConfig($"akka.{section}").AsEnumerable());

        Assert.Equal(("System.Object", "mine"), (name, value.GetString()));
    }

    [Theory]
    [InlineData("my-dispatcher", "throughput = 7")]
    [InlineData("blocking", "type = PinnedDispatcher")]
    [InlineData("urgent", "mailbox-type = \"Shop.Urgent, Shop\"")]
    public void The_error_for_a_dispatcher_or_mailbox_at_the_top_level_says_where_it_belongs(string name, string body) => Assert.EndsWith(
        $"expected akka.{name} {{ ... }}, with the id akka.{name}.",
        Assert.Single(Loading.Errors(() => Load($"{name} {{ {body} }}"))).Sentence,
        StringComparison.Ordinal);

    [Fact]
    public void The_error_for_a_substitution_of_an_Akka_default_says_that_it_is_not_available() => Assert.Contains(
        "cannot refer to Akka.NET's defaults",
        Assert.Single(Loading.Errors(() => Load("akka.my-dispatcher = ${akka.actor.default-dispatcher}"))).Sentence,
        StringComparison.Ordinal);

    [Fact]
    public async Task A_dispatcher_and_a_mailbox_below_akka_reach_both_systems()
    {
        const string Section = """
            akka.my-dispatcher { type = Dispatcher, throughput = 7 }
            akka.my-mailbox.mailbox-type = "Akka.Dispatch.UnboundedDequeBasedMailbox"
            akka.actor.deployment."/orders" { dispatcher = akka.my-dispatcher, mailbox = akka.my-mailbox }
            """;
        var (node, section) = Load(Section);
        var local = ConfigurationFactory.ParseString("akka { actor.provider = local, stdout-loglevel = OFF, loglevel = OFF }");
        Assert.Empty(Check(Section, []));

        foreach (var config in (Config[])[MemberSettings.OfNode(node, section), Merge(Section, code: "")])
        {
            using var system = ActorSystem.Create("shop", local.WithFallback(config));
            var found = new TaskCompletionSource<(int, string)>(TaskCreationOptions.RunContinuationsAsynchronously);
            system.ActorOf(dsl => dsl.OnPreStart = context => found.SetResult((context.Dispatcher.Throughput, context.Props.Mailbox)), "orders");
            Assert.Equal((7, "akka.my-mailbox"), await found.Task.WaitAsync(TimeSpan.FromSeconds(30)));
            Assert.IsType<UnboundedDequeBasedMailbox>(system.Mailboxes.Lookup("akka.my-mailbox"));
            await system.Terminate();
        }
    }

    [Fact]
    public void A_member_without_users_actors_finds_a_dispatcher_below_the_cluster_section()
    {
        const string Section = "akka.cluster { my-dispatcher.throughput = 7, use-dispatcher = akka.cluster.my-dispatcher }";

        Assert.Empty(Check(Section, []));
        Assert.Equal(7, Merge(Section, code: null).GetInt("akka.cluster.my-dispatcher.throughput"));
    }

    [Fact]
    public void The_summary_names_the_port_of_the_section() => Assert.Contains(
        "It opens port 8081 on loopback only (127.0.0.1) for the other members of the Akka.Cluster.",
        ConfigurationSummary.Describe(Load("clusterActors {}", "akkaPort=9394", $"{Tcp}.port=8081").Settings));

    [Theory]
    [InlineData("akka.cluster.seed-nodes = [\"akka.tcp://shop@10.0.0.1:1\"]", "Use clustersServer")]
    [InlineData($"{Tcp}.hostname = 0.0.0.0", "listens where clustersPort does")]
    [InlineData($"{Tcp}.enable-ssl = on", "encrypts the port", Secret)]
    [InlineData("akka.actor.provider = remote", "The node sets up")]
    [InlineData("akka.cluster.downing-provider-class = \"Shop.Downing, Shop\"", "authority.lease")]
    [InlineData("akka.cluster.run-coordinated-shutdown-when-down = off", "in order to rejoin")]
    [InlineData("akka.cluster.sharding.use-lease = \"\"", "from running twice")]
    public void A_harmless_value_for_an_owned_key_is_ignored_with_a_warning_in_the_section_and_in_code(string line, string instead, params string[] sets)
    {
        var key = line.Split(' ')[0];
        var own = ValueOf(Merge("clusterActors {}", "", sets));

        Assert.Matches($"node.hocon line 1: {key} is ignored.*{instead}", Assert.Single(Check(line, sets)));
        Assert.Equal(own, ValueOf(Merge(line, "", sets)));
        Assert.Equal(own, ValueOf(Merge("clusterActors {}", line, sets)));
        Assert.StartsWith($"AddFleetActors: {key} is ignored", _warnings[^1], StringComparison.Ordinal);

        string ValueOf(Config merged) => key.EndsWith("ssl", StringComparison.Ordinal)
            ? merged.GetString($"{Tcp}.transport-class")
            : merged.GetValue(key).ToString();
    }

    [Fact]
    public void Naming_the_split_brain_resolver_causes_no_warning_and_keeps_it_behind_the_leader()
    {
        const string Line = $"{OwnedAkkaKeys.DowningProvider} = \"Akka.Cluster.SBR.SplitBrainResolverProvider, Akka.Cluster\"";

        Config[] all = [Merge("clusterActors {}", null), Merge(Line, null), Merge("clusterActors {}", Line)];

        Assert.All(all, merged => Assert.Equal(typeof(FallbackResolverActor.Provider), Type.GetType(merged.GetString(OwnedAkkaKeys.DowningProvider))));
        Assert.Empty(_warnings);
    }

    [Fact]
    public void Code_cannot_replace_the_transport_of_a_node_with_a_secret()
    {
        Assert.Contains("FleetTransport", Merge("clusterActors {}", PlainTransport, Secret).GetString($"{Tcp}.transport-class"), StringComparison.Ordinal);

        var error = Assert.Single(Loading.Errors(() => Merge("clusterActors {}", "akka.remote.enabled-transports = [akka.remote.other]", Secret)));
        Assert.Equal(("AddFleetActors", "akka.remote.enabled-transports"), (error.Source, error.Key));
    }

    [Fact]
    public void The_roles_of_all_sources_are_combined_but_those_of_the_node_cannot_be_claimed()
    {
        var merged = Merge("akka.cluster.roles = [backend, \"node:other\"]", "akka.cluster.roles = [api, backend, \"fleet:rooms\"]", "node=one");

        Assert.Equal(["node:one", "role:3", "fleet:host", "backend", "api"], merged.GetStringList("akka.cluster.roles"));
        Assert.Equal(2, _warnings.Count);
    }

    [Fact]
    public void The_section_overrides_code_and_its_keys_for_the_process_stay_with_the_node()
    {
        const string Section = "akka { persistence.journal.plugin = file, loggers = [\"Shop.Logger, Shop\"], coordinated-shutdown.exit-clr = on }";

        var merged = Merge(Section, "akka.persistence.journal.plugin = sql\nakka.actor.ask-timeout = 3s");

        Assert.Equal(("file", "3s"), (merged.GetString("akka.persistence.journal.plugin"), merged.GetString("akka.actor.ask-timeout")));
        Assert.Empty(merged.GetStringList("akka.loggers"));
        Assert.False(merged.GetBoolean("akka.coordinated-shutdown.exit-clr"));
    }

    [Fact]
    public void A_member_without_users_actors_gets_only_the_remote_and_cluster_settings()
    {
        var merged = Merge("akka { actor.serializers.json = \"Shop.AnyType, Shop\", cluster.gossip-interval = 2s }", code: null);

        Assert.Equal("2s", merged.GetString("akka.cluster.gossip-interval"));
        Assert.Contains(nameof(RefusingSerializer), merged.GetString("akka.actor.serializers.json"), StringComparison.Ordinal);
    }

    [Fact]
    public void The_own_system_of_a_member_gets_nothing_that_needs_a_cluster()
    {
        var (settings, section) = Load("""
            akka { loglevel = DEBUG, actor.provider = cluster, remote.log-sent-messages = on, cluster.log-info = on }
            akka.extensions = ["Akka.Cluster.Tools.PublishSubscribe.DistributedPubSubExtensionProvider, Akka.Cluster.Tools", "Shop.Audit, Shop"]
            """);

        var own = MemberSettings.OfNode(settings, section);

        Assert.Equal("DEBUG", own.GetString("akka.loglevel"));
        Assert.Equal(["Shop.Audit, Shop"], own.GetStringList("akka.extensions"));
        Assert.DoesNotContain((string[])["akka.remote", "akka.cluster", "akka.actor.provider"], own.HasPath);
    }

    [Fact]
    public async Task The_cluster_settings_of_a_shared_system_follow_the_same_rules()
    {
        const string Quiet = "akka { stdout-loglevel = OFF, loglevel = OFF }\n";
        var node = Load("clusterActors {}", Secret).Settings;
        using var mapped = ActorSystem.Create("shop", $"{Quiet}{Tcp}.public-port = 1234");
        using var weakened = ActorSystem.Create("shop", Quiet + PlainTransport);

        Assert.Equal(1234, new MemberSettings(node, Config.Empty, mapped, _warnings.Add).Transport.GetInt("public-port"));
        Assert.Equal("AddAkka", Assert.Single(Loading.Errors(() => _ = new MemberSettings(node, Config.Empty, weakened, _warnings.Add))).Source);
        await Task.WhenAll(mapped.Terminate(), weakened.Terminate());
    }

    [Fact]
    public void A_reload_refuses_what_the_next_start_would_refuse()
    {
        var loaded = ConfigurationLoader.Load(_files.Write("node.hocon", "clusterActors {}"), []);
        new AkkaConfigurationBuilder(new ServiceCollection(), "shop").AddClusterActors(loaded);

        _files.Write("node.hocon", "akka.cluster.gossip-interval = often");

        Assert.Equal("akka.cluster.gossip-interval", Assert.Single(Loading.Errors(() => loaded.Settings.Source!.Load())).Key);
    }

    private LoadedConfiguration Load(string file, params string[] sets) => Loading.Text(
        file, [.. sets.Select(set => set == Secret ? $"security.secretFile=\"{_files.Write(Secret, "sixteen bytes and more")}\"" : set)]);

    private IReadOnlyList<string> Check(string file, string[] sets)
    {
        var (settings, section) = Load(file, sets);
        return MemberSettings.Check(settings, section, code: null);
    }

    private Config Merge(string file, string? code, params string[] sets)
    {
        var (node, section) = Load(file, sets);
        var settings = new MemberSettings(node, section, null, _warnings.Add);
        var defaults = settings.DefaultsOf(code is null ? null : UsersActors);
        return settings.Merge(defaults, code is null ? null : ConfigurationFactory.ParseString(code).WithFallback(defaults), [MemberRoles.Host], 9393);
    }
}
