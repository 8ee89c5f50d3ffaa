using System.Reflection;
using ClusterActors.TestSupport;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace ClusterActors;

/// <summary>Keeps the <see cref="Evidence"/> of failed tests, and lets a plain <c>[Fact]</c> skip with a <see cref="Xunit.SkipException"/>.</summary>
internal sealed class EvidenceTestFramework(IMessageSink diagnostics) : XunitTestFramework(diagnostics)
{
    protected override ITestFrameworkExecutor CreateExecutor(AssemblyName assemblyName) =>
        new Executor(assemblyName, SourceInformationProvider, DiagnosticMessageSink);

    private sealed class Executor(AssemblyName name, ISourceInformationProvider sources, IMessageSink diagnostics)
        : XunitTestFrameworkExecutor(name, sources, diagnostics)
    {
        protected override async void RunTestCases(
            IEnumerable<IXunitTestCase> testCases, IMessageSink executionMessageSink, ITestFrameworkExecutionOptions executionOptions)
        {
            // A test blocks its thread while an actor system starts. xUnit reserves only four threads, and the pool adds about one a second.
            ThreadPool.GetMinThreads(out var minimum, out var forIo);
            ThreadPool.SetMinThreads(Math.Max(minimum, executionOptions.MaxParallelThreadsOrDefault() + Environment.ProcessorCount), forIo);

            using var runner = new Runner(TestAssembly, testCases, DiagnosticMessageSink, executionMessageSink, executionOptions);
            await runner.RunAsync();
        }
    }

    private sealed class Runner(
        ITestAssembly assembly, IEnumerable<IXunitTestCase> tests, IMessageSink diagnostics, IMessageSink results, ITestFrameworkExecutionOptions options)
        : XunitTestAssemblyRunner(assembly, tests, diagnostics, results, options)
    {
        protected override async Task<RunSummary> RunTestCollectionAsync(
            IMessageBus messageBus, ITestCollection testCollection, IEnumerable<IXunitTestCase> testCases, CancellationTokenSource cancellationTokenSource)
        {
            // xUnit starts all collections together, and lets most of them wait. So the bus creates the evidence when the turn has come.
            using var bus = new EvidenceBus(messageBus, testCollection.DisplayName.Split(' ')[^1]);
            var skipping = new SkippableTestMessageBus(bus, [typeof(Xunit.SkipException).FullName!]);
            return await base.RunTestCollectionAsync(skipping, testCollection, testCases, cancellationTokenSource);
        }
    }

    private sealed class EvidenceBus(IMessageBus inner, string collection) : IMessageBus
    {
        private Evidence? _evidence;

        public bool QueueMessage(IMessageSinkMessage message)
        {
            switch (message)
            {
                case ITestCollectionStarting:
                    var root = Environment.GetEnvironmentVariable("CLUSTERACTORS_EVIDENCE") ?? Repository.PathOf("artifacts/evidence");
                    _evidence = new Evidence(Path.Combine(root, $"{collection}-{Environment.ProcessId}"));
                    break;
                case ITestStarting starting:
                    _evidence!.BeginTest(starting.TestMethod.Method.Name);
                    break;
                case ITestFailed failed:
                    var summary = _evidence!.Fail($"{failed.Test.DisplayName}\n{Describe(failed)}\n{failed.Output}");
                    string[] messages = [$"{failed.Messages[0]}\n{summary}", .. failed.Messages[1..]];
                    message = new TestFailed(
                        failed.Test, failed.ExecutionTime, failed.Output, failed.ExceptionTypes, messages, failed.StackTraces, failed.ExceptionParentIndices);
                    break;
                case IFailureInformation cleanup:
                    _evidence!.Fail(Describe(cleanup));
                    break;
            }

            return inner.QueueMessage(message);
        }

        public void Dispose() => _evidence?.Dispose();

        private static string Describe(IFailureInformation failure) =>
            $"{Xunit.Sdk.ExceptionUtility.CombineMessages(failure)}\n{Xunit.Sdk.ExceptionUtility.CombineStackTraces(failure)}";
    }
}
