using System.Security.Cryptography;
using System.Text;
using Akka.Actor;
using Akka.Event;
using ClusterActors.Manager.Leadership;
using ClusterActors.Manager.Leadership.Files;
using ClusterActors.Manager.Leadership.Rules;

namespace ClusterActors.Manager.Tests.Leadership;

public sealed class LeadershipLoaderSpecs : IDisposable
{
    private readonly TemporaryFiles _files = new();

    public void Dispose() => _files.Dispose();

    [SkippableTheory]
    [InlineData("ballot.json")]
    [InlineData("fence.json")]
    public void A_node_does_not_start_without_a_file_that_it_may_not_read(string name)
    {
        using var denied = new DeniedAccess(_files.Write($"m/{name}", "{}"));

        var failure = Assert.Throws<IOException>(() => Start(NoLogger.Instance));

        Assert.Contains(name, failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_corrupt_ballot_is_kept_and_the_log_says_where()
    {
        var aside = _files.Write("m/ballot.json", "corrupt") + ".damaged-1";
        var log = new TextLog();

        Start(log);

        Assert.Equal("corrupt", File.ReadAllText(aside));
        Assert.Contains($"is kept as {Path.GetFullPath(aside)}", log.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void The_log_does_not_promise_to_keep_a_ballot_that_stays_in_place()
    {
        const string Unsealed = """{"format":2,"sha256":""}""";
        var seal = Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(Unsealed)));
        var path = _files.Write("m/ballot.json", Unsealed.Insert(Unsealed.Length - 2, seal));
        var log = new TextLog();

        Start(log);

        Assert.True(File.Exists(path));
        Assert.DoesNotContain("is kept", log.Text, StringComparison.Ordinal);
        Assert.Contains("overwrites it", log.Text, StringComparison.Ordinal);
    }

    private void Start(ILoggingAdapter log)
    {
        var options = new LeadershipOptions
        {
            Node = "m",
            Lease = TimeSpan.FromSeconds(5),
            IsWorker = true,
            Manager = new ManagerOnDemand(() => ActorRefs.Nobody),
            Commands = null,
            Gate = new LeadershipGate(TimeProvider.System),
            Ballots = new BallotFile(_files.Root, "m"),
            Fences = new FenceFile(_files.Root, "m"),
            Registers = new RegisterFile(_files.Root, "m"),
            Random = Random.Shared,
        };
        LeadershipLoader.Start(options, new LeadershipCommands.Open("m:1", ["m:1"], 0), log, TimeSpan.Zero);
    }

    private sealed class TextLog() : LoggingAdapterBase(SemanticLogMessageFormatter.Instance)
    {
        public string Text { get; private set; } = "";

        public override bool IsDebugEnabled => true;

        public override bool IsInfoEnabled => true;

        public override bool IsWarningEnabled => true;

        public override bool IsErrorEnabled => true;

        protected override void NotifyLog(LogLevel logLevel, object message, Exception? cause = null) => Text += $"{message}\n";
    }
}
