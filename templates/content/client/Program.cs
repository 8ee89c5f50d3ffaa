using ClusterActors.Client;

// Pass the managers as arguments, each as host:port.
var managers = new List<ServerAddress>();
foreach (var text in args.DefaultIfEmpty("127.0.0.1:9292"))
{
    if (!ServerAddress.TryParse(text, out var address, out var reason))
    {
        Console.Error.WriteLine(reason);
        return 1;
    }

    managers.Add(address);
}

// The session reconnects to another worker if its worker fails. Press Ctrl-C to exit.
await using var manager = new ManagerClient(managers);
var session = new FleetClient(manager).Open();
await foreach (var news in session.ListenAsync())
{
    switch (news)
    {
        case SessionEvent.Connected:
            await session.SendAsync("Bo");
            break;
        case SessionEvent.Received received:
            Console.WriteLine(received.Message.Text);
            break;
        case SessionEvent.Lost lost:
            Console.Error.WriteLine(lost.Reason.Message);
            break;
    }
}

return 0;
