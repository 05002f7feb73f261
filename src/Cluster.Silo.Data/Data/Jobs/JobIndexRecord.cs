using System.Text.Json;
using Cluster.Data;
using Cluster.Silo.Storage;

namespace Cluster.Silo.Data.Jobs;

/// <summary>The job history, oldest first.</summary>
internal sealed record JobIndexRecord
{
    public IReadOnlyList<JobStatus> Jobs { get; init; } = [];

    /// <summary>The jobs that were evicted from the history, but whose records may still be stored.</summary>
    public IReadOnlyList<string> Forgotten { get; init; } = [];

    public static JobIndexRecord Read(StoredDocument document) =>
        document.Json is { } json ? JsonSerializer.Deserialize<JobIndexRecord>(json)! : new JobIndexRecord();

    public void WriteTo(StoredDocument document) => document.Json = JsonSerializer.Serialize(this);

    /// <summary>Adds or updates a job, and evicts the oldest finished jobs above the limit. Returns null if nothing changes.</summary>
    public JobIndexRecord? With(JobStatus job, int limit)
    {
        var jobs = Jobs.ToList();
        var at = jobs.FindIndex(known => known.Id == job.Id);
        if (at >= 0)
        {
            if (jobs[at].IsFinal || jobs[at].State == job.State)
                return null;

            jobs[at] = job;
            return this with { Jobs = jobs };
        }

        jobs.Add(job);
        var ended = jobs.Where(known => known.IsFinal).Take(Math.Max(0, jobs.Count - limit)).Select(known => known.Id).ToHashSet();
        jobs.RemoveAll(known => ended.Contains(known.Id));
        return this with { Jobs = jobs, Forgotten = [.. Forgotten.Where(id => id != job.Id), .. ended] };
    }
}
