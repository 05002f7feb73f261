using DuckDB.NET.Data;

namespace Cluster.Query;

/// <summary>Stops a command that writes too much to a folder.</summary>
/// <param name="folder">The folder, with its subfolders.</param>
/// <param name="maxSize">The maximum total size of its files.</param>
/// <param name="period">How often they are measured.</param>
/// <param name="refusal">The error for the user.</param>
internal sealed class FolderLimit(string folder, long maxSize, TimeSpan period, string refusal)
{
    private volatile bool _isCancelled;

    /// <summary>Measures a file. The default is its length in bytes.</summary>
    public Func<FileInfo, long> SizeOf { get; init; } = file => file.Length;

    /// <exception cref="QueryException">The files exceed the limit.</exception>
    public T Run<T>(DuckDBCommand command, Func<T> write)
    {
        var watch = new Timer(_ => CancelWhenExceeded(command), null, period, period);
        try
        {
            var result = write();
            return IsExceeded() ? throw new QueryException(refusal) : result;
        }
        catch (Exception failure) when (_isCancelled && failure is OperationCanceledException or DuckDBException)
        {
            throw new QueryException(refusal);
        }
        finally
        {
            // Also waits for a running check, because the files are about to be passed to the silo.
            watch.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    private void CancelWhenExceeded(DuckDBCommand command)
    {
        if (IsExceeded())
        {
            _isCancelled = true;
            command.Cancel();
        }
    }

    /// <summary>DuckDB can delete its own files at any time, so only files that still exist are counted.</summary>
    private bool IsExceeded()
    {
        try
        {
            return new DirectoryInfo(folder) is { Exists: true } files
                && files.EnumerateFiles("*", SearchOption.AllDirectories).Where(file => file.Exists).Sum(SizeOf) > maxSize;
        }
        catch (DirectoryNotFoundException)
        {
            // The folder was just deleted. An unhandled exception on the timer thread would crash the worker.
            return false;
        }
    }
}
