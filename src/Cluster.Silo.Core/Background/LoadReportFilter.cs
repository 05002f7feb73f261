using Orleans.Serialization.Invocation;

namespace Cluster.Silo;

/// <summary>Drops the load reports that <see cref="LoadReports"/> finds needless. Orleans sends one to every silo each second.</summary>
internal sealed class LoadReportFilter(BackgroundClock clock) : IOutgoingGrainCallFilter
{
    private readonly LoadReports _reports = new(clock);

    public Task Invoke(IOutgoingGrainCallContext context)
    {
        if (context.MethodName != "UpdateRuntimeStatistics"
            || !context.TargetId.IsSystemTarget()
            || context.Request.GetArgumentCount() < 2
            || context.Request.GetArgument(1) is not SiloRuntimeStatistics load
            || _reports.ShouldSend(new LoadReports.Report(
                load.DateTime,
                load.ActivationCount,
                load.EnvironmentStatistics.FilteredCpuUsagePercentage,
                load.EnvironmentStatistics.MemoryUsagePercentage,
                load.IsOverloaded)))
        {
            return context.Invoke();
        }

        context.Response = Response.Completed;
        return Task.CompletedTask;
    }
}
