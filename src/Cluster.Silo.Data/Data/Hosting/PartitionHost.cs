using Cluster.Data.Uploads;
using Cluster.Silo.Compute;
using Cluster.Silo.Data.Messages;
using Cluster.Silo.Files;
using Cluster.Silo.Stores.Results;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Data.Hosting;

/// <summary>
/// Runs a silo's share of all data jobs, in the silo or in a code worker. As a grain service it is addressed by silo, so it needs no
/// directory lookup and cannot have duplicate activations. Its calls interleave, and its state is accessed only on its own scheduler.
/// </summary>
internal sealed class PartitionHost(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, HostServices services, HostedJobs local, CodeWorkers workers)
    : GrainService(id, silo, loggers), IPartitionHost
{
    private static readonly TimeSpan SweepPeriod = TimeSpan.FromSeconds(15);

    /// <summary>A job is dropped if its driver does not call for this long. If the driver returns, the outputs are recomputed.</summary>
    private static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(2);

    private static readonly HostReport Unknown = HostReport.Refusal(Standing.Unknown);
    private readonly IsolatedWork<HostedJobs> _jobs = new(workers, local, services.Time);

    public override async Task Start()
    {
        await base.Start();
        RegisterGrainTimer(
            _ =>
            {
                local.DropIdle(IdleTimeout);
                _jobs.CloseIdle(IdleTimeout);
                return Task.CompletedTask;
            },
            SweepPeriod,
            SweepPeriod);
    }

    public override Task Stop()
    {
        local.DropAll();
        return base.Stop();
    }

    public Task<HostReport> OpenAsync(JobPlan plan, long epoch) => _jobs.OpenAsync(
        plan.JobId, CodeWork.Job(plan.JobId, plan.Spec.Assembly), epoch, host => host.OpenAsync(plan, epoch),
        blame => Unknown with { Error = blame });

    public Task<Standing> OrderAsync(string jobId, long epoch, Orders orders) =>
        _jobs.CallAsync(jobId, host => host.OrderAsync(jobId, epoch, orders), Standing.Unknown);

    public Task<HostReport> PollAsync(string jobId, long epoch, long seen, TimeSpan wait) =>
        _jobs.CallAsync(jobId, host => host.PollAsync(jobId, epoch, seen, wait), Unknown);

    public Task<IReadOnlyList<FetchedItem>> FetchAsync(string jobId, IReadOnlyList<FetchItem> items) =>
        _jobs.CallAsync(jobId, host => host.FetchAsync(jobId, items), items.Select(_ => FetchedItem.Missing).ToList());

    public async Task CloseAsync(string jobId, long epoch, string? output)
    {
        var isClosed = local.Close(jobId, epoch) && await _jobs.CloseAsync(jobId, epoch);
        if (!isClosed || output is null || StorePaths.IsStorePath(output))
            return;

        try
        {
            services.Files.CheckWrite(output);
            await Task.Run(() => LocalResultFile.DeleteTemporaries(output, jobId));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ResultException)
        {
            services.Logger.TemporariesLeft(e, jobId, output);
        }
    }

    public Task<UploadTerms> OfferAsync(PackageAssembly[] packages) => Task.Run(() => services.Uploads.Answer(packages));
}
