using System.Text;
using System.Text.Json;
using Cluster.Shared;
using Cluster.Sql;
using Cluster.Sql.Protocol;
using Microsoft.Extensions.Options;

namespace Cluster.Silo.Sql.Workers;

/// <summary>
/// Runs the scripts of this silo's SQL streams. They have workers of their own, so streams and queries never wait for each other. A worker
/// keeps nothing between scripts, so a script whose worker dies runs again on another.
/// </summary>
internal sealed class ScriptWorkers(IOptions<ClusterSqlOptions> options, TimeProvider time) : IDisposable
{
    private const int MaxAttempts = 3;

    private readonly QueryWorkers _workers = new(options, time);

    /// <summary>Runs a script and fills in its results.</summary>
    /// <exception cref="SqlFailedException">A step failed, or no worker could run it.</exception>
    public async Task RunAsync(SqlScript script, CancellationToken cancellationToken)
    {
        var question = new SqlQuestion(JsonSerializer.Serialize(script.Results.Select(result => result.Step)), [], "", MaxRows: 0);
        for (var attempt = 1; ; attempt++)
        {
            var (error, isAnswer) = await _workers.UseAsync<(string?, bool)>(
                question,
                async (worker, request, stop) => (await AskAsync(script, worker, request, stop).ConfigureAwait(false), true),
                reason => (reason, false),
                cancellationToken).ConfigureAwait(false);
            if (error is null)
                return;

            if (isAnswer || attempt == MaxAttempts)
                throw new SqlFailedException(error);
        }
    }

    public void Dispose() => _workers.Dispose();

    private static async Task<string?> AskAsync(SqlScript script, QueryWorker worker, WorkerRequest request, CancellationToken stop)
    {
        var folder = Path.Combine(worker.Folder, WorkerRequest.StoredFolder);
        Directory.CreateDirectory(Path.Combine(folder, ScriptStep.Outputs));
        foreach (var (name, content) in script.Inputs)
        {
            // Truncating, as File.WriteAllBytes does, makes ext4 write the file to the disk when it is closed.
            using var file = File.OpenHandle(Path.Combine(folder, name), FileMode.CreateNew, FileAccess.Write);
            await RandomAccess.WriteAsync(file, content, 0, stop).ConfigureAwait(false);
        }

        var answer = await worker.AskAsync(request with { IsScript = true, Threads = 1, StoreBytes = script.MaxBytes }, stop)
            .ConfigureAwait(false);
        var error = answer.Kind == WorkerFrameKind.Failure ? Encoding.UTF8.GetString(answer.Content) : null;
        foreach (var (result, number) in script.Results.Zip(error is null ? JsonSerializer.Deserialize<long?[]>(answer.Content)! : []))
        {
            result.Number = number;
            if (result.Step.Kind is ScriptStepKind.Rows or ScriptStepKind.Lines)
                result.Bytes = await File.ReadAllBytesAsync(Path.Combine(folder, result.Step.Name), stop).ConfigureAwait(false);
        }

        // No cleanup is needed after an exception: the worker is killed and its folder is deleted.
        Array.ForEach(Directory.GetFiles(folder, "*", SearchOption.AllDirectories), Disk.Delete);
        return error;
    }
}
