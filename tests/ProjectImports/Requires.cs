namespace ClusterActors;

/// <summary>Skips the current test on a system that cannot run it. Works in any test, harness or fixture.</summary>
internal static class Requires
{
    /// <param name="feature">What the test needs Linux for, such as <c>epoll</c>.</param>
    public static void Linux(string feature) => Skip.IfNot(OperatingSystem.IsLinux(), $"needs Linux for {feature}");
}
