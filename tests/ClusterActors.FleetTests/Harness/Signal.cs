namespace ClusterActors.FleetTests.Harness;

/// <summary>Signals of Linux that the tests send.</summary>
public enum Signal
{
    HangUp = 1,
    Interrupt = 2,
    Kill = 9,
    Terminate = 15,
    Continue = 18,
    Stop = 19,
}
