using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Hosting;

/// <summary>Repeats a stream's reads and writes while the storage fails, and keeps the reason for the stream's status.</summary>
internal sealed class StorageRetry(string stream, TimeProvider time, ILogger logger)
{
    private volatile string? _problem;

    /// <summary>Why an operation is being repeated, or null.</summary>
    public string? Problem => _problem;

    /// <summary>Retries every failure but a lack of memory, which each attempt would make worse.</summary>
    public static Retry WhileMemoryLasts(TimeProvider time, Action<Exception> onRetry) =>
        new(time, failure => MemoryExceededException.Find(failure) is null) { OnRetry = onRetry };

    public async Task<T> RunAsync<T>(Func<Task<T>> operation, CancellationToken cancellationToken)
    {
        var hasFailed = false;
        try
        {
            return await WhileMemoryLasts(time, Note).RunAsync(operation, cancellationToken);
        }
        finally
        {
            if (hasFailed)
                _problem = null;
        }

        void Note(Exception failure)
        {
            (hasFailed, _problem) = (true, $"The stream waits for the grain storage, which fails: {failure.Message}");
            logger.StorageFailed(failure, stream);
        }
    }
}
