using System.Reflection;
using Xunit;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ClusterActors;

/// <summary>Skips the current test on a system that cannot run it. Works in any test, harness or fixture.</summary>
internal static class Requires
{
    /// <param name="feature">What the test needs Linux for, such as <c>epoll</c>.</param>
    public static void Linux(string feature) => Skip.IfNot(OperatingSystem.IsLinux(), $"needs Linux for {feature}");
}

/// <summary>Reports a <see cref="Xunit.SkipException"/> as a skipped test, also under a plain <c>[Fact]</c>.</summary>
internal sealed class SkippingTestFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            using var runner = new Runner(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> tests, IMessageSink diagnostics, IMessageSink results, ITestFrameworkExecutionOptions options)
        : XunitTestAssemblyRunner(assembly, tests, diagnostics, results, options)
    {
        protected override IMessageBus CreateMessageBus() =>
            new SkippableTestMessageBus(base.CreateMessageBus(), [typeof(Xunit.SkipException).FullName!]);
    }
}
