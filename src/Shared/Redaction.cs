using Cluster.Data;
using Cluster.Learning;
using Cluster.Streams;

namespace Cluster.Security;

/// <summary>
/// Removes the contents of files and tables from statuses, for viewers. Errors and warnings are replaced whole, because parsers, DuckDB and
/// user code quote values in any form. Lists are arrays, which Orleans can send.
/// </summary>
internal static class Redaction
{
    public const string Notice = "The details can contain data, so they need the role operator or developer.";

    /// <summary>The largest job history, and the largest limit of a search.</summary>
    public const int MaxJobs = 10_000;

    public static JobStatus Of(JobStatus job) =>
        job with { Error = Hide(job.Error), Result = job.Result is { } result ? Of(result) : null };

    /// <summary>Drops the jobs that matched only by their error, since repeated searches would spell it out.</summary>
    /// <param name="all">The result of a search with the limit <see cref="MaxJobs"/>.</param>
    /// <param name="text">The text that was searched for.</param>
    /// <param name="limit">The caller's limit.</param>
    public static JobList Of(JobList all, string? text, int limit)
    {
        var jobs = all.Jobs.Where(job => job.Inputs.Concat([job.Id, job.Kind, job.Output ?? ""])
            .Any(visible => visible.Contains(text ?? "", StringComparison.OrdinalIgnoreCase))).ToList();
        return all with { Jobs = jobs.Take(limit).Select(Of).ToArray(), Total = jobs.Count };
    }

    public static StreamStatus Of(StreamStatus stream) => stream with
    {
        Problem = Hide(stream.Problem),
        HeldAt = stream.HeldAt is null ? null : new DeadLetter("(hidden)", "(hidden)", Notice),
        Copies = stream.Copies.Select(copy => copy with { Message = Hide(copy.Message) }).ToArray(),
        Warnings = stream.Warnings.Take(1).Select(_ => $"The stream has warnings. {Notice}").ToArray(),
    };

    public static TrainingStatus Of(TrainingStatus training) => training with { Error = Hide(training.Error) };

    /// <summary>Keeps what a caller needs for predictions: the columns and the classes.</summary>
    public static ModelDescription Of(ModelDescription model) => model with
    {
        Inputs = model.Inputs.Select(input => input with { Categories = input.Categories.Take(1).Select(_ => Notice).ToArray() }).ToArray(),
        Report = null,
    };

    /// <summary>Creates a new result, because a copy would keep a pipeline's items.</summary>
    private static JobResult Of(JobResult result) =>
        new(result.Total, result.Distinct, result.Empty, Array.Empty<JobEntry>(), "", result.Files, result.Bytes, result.Elapsed)
        {
            TableVersion = result.TableVersion,
            Warnings = (string[])[$"Only the result's totals are shown. {Notice}"],
        };

    private static string? Hide(string? text) => text is null ? null : Notice;
}
