using Akka.Configuration;
using Akka.Event;
using Akka.Persistence.Journal;

namespace ClusterActors.Membership;

/// <summary>Akka's journal in memory, with a warning. Akka starts a journal when the first persistent actor uses it.</summary>
internal sealed class WarningMemoryJournal : MemoryJournal
{
    private const string Class = "akka.persistence.journal.inmem.class";

    /// <summary>Puts this class in the place of Akka's, unless the user has named a third one.</summary>
    public static Config Replace(Config config) => config.GetString(Class) is { } name && name.Split(',')[0] != typeof(MemoryJournal).FullName
        ? config
        : ConfigurationFactory.ParseString($"{Class} = \"{typeof(WarningMemoryJournal).FullName}, ClusterActors.Membership\"").WithFallback(config);

    protected override void PreStart()
    {
        base.PreStart();
        Context.GetLogger().Warning(
            "Persistent actors use the journal in memory, so they lose their events when they move, or when this node restarts or rejoins. "
                + "Name a durable journal in akka.persistence.journal.plugin");
    }
}
