using System.Collections.Concurrent;
using System.ComponentModel;
using System.Diagnostics;
using System.Reflection;
using Xunit.v3;

[assembly: Cluster.HangWatch]

namespace Cluster;

/// <summary>Prints the stacks of all threads when a test hangs, and cancels the test. Ends the process if that does not help.</summary>
[AttributeUsage(AttributeTargets.Assembly)]
internal sealed class HangWatchAttribute : BeforeAfterTestAttribute
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(LongestFactAttribute.WhySkipped is null ? 90 : 8);
    private static readonly TimeSpan CancelTimeout = TimeSpan.FromMinutes(1);
    private static readonly ConcurrentDictionary<IXunitTest, Timer> Running = new();

    public override void Before(MethodInfo methodUnderTest, IXunitTest test)
    {
        var context = TestContext.Current;
        if (!Debugger.IsAttached)
            Running[test] = new Timer(_ => Stop(test, context), null, Timeout, System.Threading.Timeout.InfiniteTimeSpan);
    }

    public override void After(MethodInfo methodUnderTest, IXunitTest test)
    {
        if (Running.TryRemove(test, out var timer))
            timer.Dispose();
    }

    private static void Stop(IXunitTest test, ITestContext context)
    {
        var report = $"{test.TestDisplayName} has hung for {Timeout.TotalMinutes} minutes.\n{Stacks()}";
        context.TestOutputHelper?.WriteLine(report);

        // The stack trace of the cancellation shows what an async test was waiting for.
        context.CancelCurrentTest();
        Thread.Sleep(CancelTimeout);
        if (Running.ContainsKey(test))
            Environment.FailFast(report);
    }

    private static string Stacks()
    {
        try
        {
            using var tool = Process.Start(
                new ProcessStartInfo("dotnet-stack", $"report --process-id {Environment.ProcessId}") { RedirectStandardOutput = true })!;
            return tool.StandardOutput.ReadToEnd();
        }
        catch (Win32Exception)
        {
            return "To see the stacks of its threads, run: dotnet tool install --global dotnet-stack";
        }
    }
}
