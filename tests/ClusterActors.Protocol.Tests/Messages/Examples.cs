using ClusterActors.Protocol.Access;
using ClusterActors.Protocol.Backup;
using ClusterActors.Protocol.Data;
using ClusterActors.Protocol.Messages;

namespace ClusterActors.Protocol.Tests.Messages;

/// <summary>One of each message with the bytes it has on the wire.</summary>
internal static class Examples
{
    public static readonly ServerReport FirstRow = new()
    {
        CoreCount = 2,
        ReaderWriterCount = 2,
        WorkerCount = 10,
        Port = 7074,
    };

    public static readonly ServerReport Full = new()
    {
        CoreCount = 8,
        ReaderWriterCount = 2,
        WorkerCount = 16,
        ClientCount = 1234,
        ClustersCount = 3,
        LocalCount = 5,
        Port = 9090,
        Node = "box-9292",
        Version = "1",
        Epoch = 7,
        Role = 3,
        CpuUsage = 12.5,
        ProcessCpuUsage = 0.07,
        MemoryTotal = 16_000_000_000,
        MemoryUsed = 4_000_000_001,
        ProcessMemory = 120_000_000,
        MaxClientCount = 10000,
        ClientTotal = 5_000_000_000,
        MessageTotal = 6_000_000_000,
        AcceptorCount = 2,
        Ports = [9090, 9091],
        QueueLength = 4,
        Draining = true,
        Leases = ["aB_9-", "t2"],
    };

    public const string FullText =
        "action=1&coreCount=8&readerWriterCount=2&workerCount=16&clientCount=1234&clustersCount=3&port=9090&localCount=5" +
        "&node=box-9292&role=3&version=1&epoch=7&cpuUsage=12.50&processCpuUsage=0.07&memoryTotal=16000000000&memoryUsed=4000000001" +
        "&processMemory=120000000&maxClientCount=10000&clientTotal=5000000000&messageTotal=6000000000&acceptorCount=2&ports=9090,9091&queueLength=4&draining=1&leases=aB_9-,t2";

    public static readonly OriginView Origin = new("box-9292", OriginState.Degraded)
    {
        Why = "worker-3 & \"more\" are away",
        Owner = "老",
        Acks = AckLevel.One,
        Wanted = 2,
        Sequence = 104_312,
        Committed = 104_311,
        ScrubbedMs = 7_200_000,
        Repaired = 1,
        ProgressDone = 40,
        ProgressAll = 100,
        Copies = [new("w-2", true, 0, 0, true), new("w-3", false, 12, 300, false)],
    };

    public const string OriginJson =
        """{"origin":"box-9292","state":"degraded","why":"worker-3 \u0026 \u0022more\u0022 are away","owner":"老","acks":"one","wanted":2""" +
        ""","sequence":104312,"committed":104311,"scrubbed":7200000,"repaired":1,"done":40,"of":100""" +
        ""","copies":[{"node":"w-2","counts":true,"there":true,"behind":0,"behindMs":0},{"node":"w-3","counts":false,"there":false,"behind":12,"behindMs":300}]}""";

    public static readonly AllocationReply Allocation = new("10.0.0.7", 9090, "box-9292", "tok_1", 10);

    public static readonly (Message Message, string Text)[] Golden =
    [
        (new AllocateRequest(), "action=0"),
        (new AllocateRequest("用户 a&b=c%+\n", Explain: true) { Seq = "42" }, "action=0&seq=42&key=用户 a%26b%3Dc%25%2B%0A&explain=1"),
        (new AllocateRequest { Origin = "老&=" }, "action=0&origin=老%26%3D"),
        (new AllocateRequest { Avoid = KeyList.Create(["w-1", "a,b"]) }, "action=0&avoid=w-1,a%252Cb"),
        (new AllocateRequest { Secure = true }, "action=0&secure=1"),
        (new ReportMessage(FirstRow), "action=1&coreCount=2&readerWriterCount=2&workerCount=10&clientCount=0&clustersCount=0&port=7074&localCount=0&draining=0"),
        (new ReportMessage(Full), FullText),
        (new ReportMessage(Full with { Run = "r_1" }), FullText.Replace("&role=3", "&role=3&run=r_1", StringComparison.Ordinal)),
        (new ReportMessage(Full with { Urls = ["wss://chat.example.com/1?a=b&c", "ws://[::1]:9091/"] }),
            FullText.Replace("&queue", "&urls=wss://chat.example.com/1?a%3Db%26c,ws://[::1]:9091/&queue", StringComparison.Ordinal)),
        (new ReportMessage(Full) { Seq = "s" }, FullText.Replace("action=1&", "action=1&seq=s&", StringComparison.Ordinal)),
        (new ReportMessage(Full with { Origins = [Origin, new("w-9", OriginState.Waiting)] }), $$"""{{FullText}}&origins=[{{OriginJson}},{"origin":"w-9","state":"waiting","wanted":0}]"""),
        (new ReportMessage(Full with { Events = [new(0, FleetEventKind.Command, "", "drained") { By = "老" }, new(0, FleetEventKind.Refused, "", "x")] }),
            $$"""{{FullText}}&events=[{"kind":"command","text":"drained","by":"老"},{"kind":"refused","text":"x"}]"""),
        (new ViewRequest(), "action=9"),
        (new ViewRequest { Events = 20, Seq = "v" }, "action=9&seq=v&events=20"),
        (new ViewRequest { Seq = "" }, "action=9&seq="),
        (new CommandRequest(new ServerCommand.AddThreads(2)), "action=2&count=2"),
        (new CommandRequest(new ServerCommand.SetLogLevel("backup", PartLogLevel.Debug)), "action=14&part=backup&level=debug"),
        (new CommandRequest(new ServerCommand.AddThreads(2)) { Seq = "t_1", Node = "w-1", Epoch = 7, By = "alice@ops (10.0.0.7)" }, "action=2&seq=t_1&count=2&node=w-1&epoch=7&by=alice@ops (10.0.0.7)"),
        (new CommandRequest(new ServerCommand.RemoveThreads(1)) { Node = "老&=" }, "action=3&count=1&node=老%26%3D"),
        (new CommandRequest(new ServerCommand.AddReaderWriters(int.MaxValue)), "action=4&count=2147483647"),
        (new CommandRequest(new ServerCommand.RemoveReaderWriters(3)) { Seq = "" }, "action=5&seq=&count=3"),
        (new CommandRequest(new ServerCommand.OpenPort(9091)) { Epoch = 0 }, "action=7&port=9091&epoch=0"),
        (new CommandRequest(new ServerCommand.ClosePort(9091, null)) { By = "x" }, "action=8&port=9091&by=x"),
        (new CommandRequest(new ServerCommand.ClosePort(0, 0)), "action=8&port=0&drain=0"),
        (new CommandRequest(new ServerCommand.Drain(true)) { Seq = "d" }, "action=10&seq=d&on=1"),
        (new CommandRequest(new ServerCommand.Drain(false)), "action=10&on=0"),
        (new CommandRequest(new ServerCommand.Backup(BackupOrder.Scrub, null, false)) { Seq = "b" }, "action=11&seq=b&what=scrub&force=0"),
        (new CommandRequest(new ServerCommand.Backup(BackupOrder.Restore, null, true)) { Node = "w-1" }, "action=11&what=restore&force=1&node=w-1"),
        (new CommandRequest(new ServerCommand.ListClients(ClientFilter.All)) { Node = "w-1" }, "action=12&most=100&node=w-1"),
        (new CommandRequest(new ServerCommand.ListClients(new ClientFilter { Id = 7, Address = "::1", User = "老&=" }, 42, 5)), "action=12&client=7&address=::1&user=老%26%3D&before=42&most=5"),
        (new CommandRequest(new ServerCommand.Disconnect(new ClientFilter { Id = 42 }, "go=home")) { Seq = "k" }, "action=13&seq=k&client=42&reason=go%3Dhome"),
        (new CommandRequest(new ServerCommand.Drain(true) { IsPaced = true }), "action=10&on=1&paced=1"),
        (new CommandRequest(new ServerCommand.MoveClients(80, 2000, All: true)), "action=91&count=80&over=2000&all=1"),
        (new CommandRequest(new ServerCommand.Disconnect(new ClientFilter { User = "ann" })), "action=13&user=ann"),
        (new CommandRequest(new ServerCommand.Exchange("w-2", "a=b\n")) { Seq = "e", Node = "w-1" }, "action=32&seq=e&to=w-2&content=a%3Db%0A&node=w-1"),
        (new CommandRequest(new ServerCommand.SendEntries("w-2", new EntrySelection.ByPrefix("user/"), "")), "action=32&to=w-2&what=data&prefix=user/&position="),
        (new CommandRequest(new ServerCommand.SendEntries("w-2", new EntrySelection.ByKeys(KeyList.Create(["a,b", "老%"])), "老%")), "action=32&to=w-2&what=data&keys=a%252Cb,老%2525&position=老%25"),
        (new CommandRequest(new ServerCommand.Backup(BackupOrder.Adopt, "老&=", false)), "action=11&what=adopt&origin=老%26%3D&force=0"),
        (new CommandRequest(new ServerCommand.OpenPort(9091)) { Seq = "o", Epoch = 7, From = "[::1]:9292", Run = "r=1", By = "x" }, "action=7&seq=o&port=9091&epoch=7&from=[::1]:9292&run=r%3D1&by=x"),
        (new BackupStreamRequest("老&=", "w-2", StreamUse.Copy) { Seq = "1" }, "action=40&seq=1&origin=老%26%3D&node=w-2&use=copy"),
        (new BackupStreamRequest("w-1", "w-2", StreamUse.Read), "action=40&origin=w-1&node=w-2&use=read"),
        (new AuthenticateRequest("老&=", AccessScope.Node, "a+/=") { Seq = "proof" }, "action=90&seq=proof&node=老%26%3D&scope=node&proof=a%2B/%3D"),
        (new AuthenticateRequest("alice@ops", AccessScope.Viewer, ""), "action=90&node=alice@ops&scope=viewer&proof="),
        (new AuthorityNote(60), "action=60"),
        (new AuthorityNote(64) { Values = [new("n", "7"), new("table", "m-1:9292=1:a%2Cb,老"), new("x", "")] }, "action=64&n=7&table=m-1:9292%3D1:a%252Cb,老&x="),
        (new AuthorityNote(69) { Seq = "s", Values = [new("node", "a&b\n")] }, "action=69&seq=s&node=a%26b%0A"),
        (new AuthorityMove { Node = "老&=" }, "action=6&node=老%26%3D"),
        (new AuthorityMove { Node = "w-2", Seq = "h", By = "alice@ops" }, "action=6&seq=h&node=w-2&by=alice@ops"),
        (new AuthorityMove { Ip = "::1", Port = 9294, Epoch = 8 }, "action=6&ip=::1&port=9294&epoch=8"),
        (new ForceAuthorityRequest(["10.0.0.7:9292", "[::1]:9292"]), "action=71&voters=10.0.0.7:9292,[::1]:9292&confirm=1"),
        (new ForceAuthorityRequest(["ops-1:1"]) { Seq = "f", By = "bob" }, "action=71&seq=f&voters=ops-1:1&confirm=1&by=bob"),
        (new ReadmitRequest(), "action=72"),
        (new ReadmitRequest { Seq = "", By = "bob" }, "action=72&seq=&by=bob"),
        (Reply.Done(new("before", "9090,9091"), new("after", "9090"), new("took", "0.25"), new("clients", "3")), "action=1000&before=9090,9091&after=9090&took=0.25&clients=3"),
        (new ClusterQuery([]) { Seq = "c" }, "action=70&seq=c"),
        (new ClusterQuery(["akka.tcp://f@10.0.0.7:9393", "akka.tcp://f@[::1]:9393"]), "action=70&cluster=akka.tcp://f@10.0.0.7:9393,akka.tcp://f@[::1]:9393"),
        (new ClusterAnswer(["akka.tcp://f@10.0.0.7:9393"], false).ToReply("c"), "action=1000&seq=c&cluster=akka.tcp://f@10.0.0.7:9393&forming=0"),
        (new ClusterAnswer([], true).ToReply(), "action=1000&cluster=&forming=1"),
        (new RegisterRequest("origin/老"), "action=48&name=origin/老"),
        (new RegisterRequest("a=b") { Seq = "r", Revision = 0, Value = "" }, "action=48&seq=r&name=a%3Db&revision=0&value="),
        (new RegisterRequest("a") { Seq = "r", Revision = 1L << 53, Value = "x&y\n" }, "action=48&seq=r&name=a&revision=9007199254740992&value=x%26y%0A"),
        (new RegisterReply(0, null).ToReply("r"), "action=1000&seq=r&revision=0"),
        (new RegisterReply(7, "v").ToReply(), "action=1000&revision=7&value=v"),
        (new RegisterReply(7, "v", IsConflict: true).ToReply(), "action=2000&code=conflict&msg=the register is at another revision; nothing was changed&revision=7&value=v"),
        (new WorkersRequest("w-1") { Seq = "w" }, "action=73&seq=w&origin=w-1"),
        (new AuthorityNote(49) { Values = [new("kind", "settle")] }, "action=49&kind=settle"),
        (Reply.Done(), "action=1000"),
        (Reply.Done(new Parameter("a", "1"), new Parameter("b", "")) with { Seq = "x" }, "action=1000&seq=x&a=1&b="),
        (Reply.Done(new Parameter("code", "1"), new Parameter("msg", "2")), "action=1000&code=1&msg=2"),
        (Reply.Failed(FailureCode.NoCapacity, "no worker can take a client"), "action=2000&code=no-capacity&msg=no worker can take a client"),
        (Reply.Failed(FailureCode.NotAuthority, "ask a=b", new Parameter("ip", "::1")), "action=2000&code=not-authority&msg=ask a%3Db&ip=::1"),
        ((Allocation with { Epoch = 7 }).ToReply(), "action=1000&ip=10.0.0.7&port=9090&node=box-9292&lease=tok_1&expires=10&epoch=7"),
        (Allocation.ToReply("7"), "action=1000&seq=7&ip=10.0.0.7&port=9090&node=box-9292&lease=tok_1&expires=10"),
    ];

    /// <summary>A message as text that shows everything in it, since lists compare by reference.</summary>
    public static string Show(Message? message) => message switch
    {
        ReportMessage report => $"{report.Seq} {Show(report.Report)}",
        ClusterQuery query => $"{query.Seq} knows {string.Join(';', query.Known)}",
        Reply reply => $"{reply.Seq} {reply.Code} {reply.Msg} {string.Join(';', reply.Values)}",
        AuthorityNote note => $"{note.Seq} {note.Action} {string.Join(';', note.Values)}",
        ForceAuthorityRequest force => $"{force with { Voters = [] }} {string.Join(',', force.Voters)}",
        _ => $"{message}",
    };

    public static string Show(ServerReport report) =>
        $"{report with { Ports = [], Urls = [], Leases = [], Origins = [], Events = [] }} {string.Join(',', report.Ports)} {string.Join(',', report.Urls)} {string.Join(',', report.Leases)} {string.Concat(report.Origins.Select(origin => origin.ToJson()))} {string.Join(',', report.Events)}";
}
