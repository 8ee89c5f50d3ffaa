using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using ClusterActors.Core;

namespace ClusterActors.Actors.Hosting;

/// <summary>Warns at start where a node and the application disagree about a setting of the actor system that they share.</summary>
internal static class SharedSystemCheck
{
    private const string Loggers = "akka.loggers";
    private const string Guardian = "akka.actor.guardian-supervisor-strategy";

    // Akka parses its defaults again for each caller.
    private static readonly (string Key, string? Value)[] AkkaDefaults = ValuesOf(ConfigurationFactory.Default());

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

        foreach (var (key, _) in AkkaDefaults.Where(ofAkka => HidesSetting(system.Settings.Config, ofAkka.Key, ofAkka.Value)))
        {
            system.Log.Warning(
                "Your setting {Key} is ignored, because it was appended after the node's defaults. "
                    + "Add it before AddClusterActors, or with HoconAddMode.Prepend.",
                key);
        }
    }

    private static (string Key, string? Value)[] ValuesOf(Config config) => [(Loggers, ValueOf(config, Loggers)), (Guardian, ValueOf(config, Guardian))];

    private static string? ValueOf(Config config, string key) => config.HasPath(key) ? config.GetValue(key).ToString() : null;

    /// <summary>Whether the node's default is in effect although a later fallback has a value of the application.</summary>
    private static bool HidesSetting(Config config, string key, string? ofAkka)
    {
        if (!IsOfNode(ValueOf(config, key)))
            return false;
        for (var layer = config.Fallback; layer is not null; layer = layer.Fallback)
        {
            if (ValueOf(layer, key) is { } value && value != ofAkka && !IsOfNode(value))
                return true;
        }

        return false;

        static bool IsOfNode(string? value) => value?.Contains(", ClusterActors.", StringComparison.Ordinal) == true;
    }
}
