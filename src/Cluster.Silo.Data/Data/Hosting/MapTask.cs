using Cluster.Silo.Data.Blocks;
using Cluster.Silo.Data.Pairs;
using Cluster.Silo.Data.Pipelines;

namespace Cluster.Silo.Data.Hosting;

/// <summary>Maps a split on a worker.</summary>
internal sealed class MapTask(HostedJob job, HostedTask task)
{
    public async Task RunAsync()
    {
        var stopping = task.Stopping.Token;
        var split = job.Splits[task.Attempt.Task.Index];
        var output = await job.RunCodeAsync(() => Map(stopping), stopping);
        if (stopping.IsCancellationRequested)
        {
            output.Dispose();
            return;
        }

        task.SetDone(output, output.Bytes);
        job.Services.Telemetry.Note(new TaskBytes(split.Bytes, output.SpilledBytes, Shuffled: 0));

        SegmentSet Map(CancellationToken cancellationToken)
        {
            var services = job.Services;
            using var writer = new ShuffleWriter(
                job.Code.TargetsOf(0), job.Plan.Partitions, services.Blocks, services.Tables, services.Options.TableBytes);
            using var tables = new TaskTables(job, task, cancellationToken);
            return job.Code.CreateMap(split.Index, tables).Run(split, writer, task.AddBytes, cancellationToken);
        }
    }
}
