using Akka.Actor;
using Akka.Configuration;
using Akka.Event;

namespace ClusterActors.Actors.Hosting;

/// <summary>Warns at start where a node and the application disagree about a setting of the actor system that they share.</summary>
internal static class SharedSystemCheck
{
    private const string Loggers = "akka.loggers";
    private const string Guardian = "akka.actor.guardian-supervisor-strategy";

    /// <summary>Logs a warning for each conflict.</summary>
    public static void Run(ActorSystem system)
    {
        var guardian = system.Settings.SupervisorStrategyClass;
        if (Type.GetType(guardian) is var type && type != typeof(GuardianSupervision) && type != typeof(DutySupervision))
        {
            system.Log.Warning(
                "{Key} is {Strategy}, which now also supervises the node's actors. They must be resumed after a failure, or they lose their state. "
                + "Use services.AddClusterActors, which gives the node its own actor system.",
                Guardian, guardian);
        }

        foreach (var key in new[] { Loggers, Guardian }.Where(key => HidesSetting(system.Settings.Config, key)))
        {
            system.Log.Warning(
                "Your setting {Key} is ignored, because it was appended after the node's defaults. "
                    + "Add it before AddClusterActors, or with HoconAddMode.Prepend.",
                key);
        }
    }

    /// <summary>Whether the node's default is in effect although a later fallback has a value of the application.</summary>
    private static bool HidesSetting(Config config, string key)
    {
        if (!IsOfNode(ValueOf(config)))
            return false;
        var ofAkka = ValueOf(ConfigurationFactory.Default());
        for (var layer = config.Fallback; layer is not null; layer = layer.Fallback)
        {
            if (ValueOf(layer) is { } value && value != ofAkka && !IsOfNode(value))
                return true;
        }

        return false;

        string? ValueOf(Config layer) => layer.HasPath(key) ? layer.GetValue(key).ToString() : null;

        static bool IsOfNode(string? value) => value?.Contains(", ClusterActors.Actors\"", StringComparison.Ordinal) == true;
    }
}
