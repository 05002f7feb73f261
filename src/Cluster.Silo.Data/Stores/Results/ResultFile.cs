using Cluster.Silo.Files;

namespace Cluster.Silo.Stores.Results;

/// <summary>
/// The file of a result. Its path has the previous content until the commit, and the whole result afterwards. Writing blocks.
/// </summary>
/// <exception cref="ResultException">Thrown by any member if the file cannot be written.</exception>
internal abstract class ResultFile : IAsyncDisposable
{
    private readonly string _path;

    protected ResultFile(string path) => (_path, Writer) = (path, new ByteWriter(Append));

    public ByteWriter Writer { get; }

    /// <summary>Bytes written so far.</summary>
    public long Bytes { get; private set; }

    protected abstract Stream Content { get; }

    public static ResultFile Create(string path, string jobId, long attempt, FileStores stores, CancellationToken cancellationToken)
    {
        try
        {
            return StorePaths.IsStorePath(path)
                ? new StoredResultFile(path, stores, cancellationToken)
                : new LocalResultFile(path, jobId, attempt);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(path, e);
        }
    }

    public static ResultException Unwritable(string path, Exception e) =>
        new(e is StoreException ? e.Message : $"The result file {path} cannot be written: {e.Message}", e);

    /// <summary>Writes the last bytes. Readers do not see the result yet.</summary>
    public void Complete()
    {
        Writer.Flush();
        Guard(Prepare);
    }

    /// <summary>Durably replaces the file at the path with the result.</summary>
    public void Commit() => Guard(Publish);

    /// <summary>Discards the result unless it was committed.</summary>
    public abstract ValueTask DisposeAsync();

    protected abstract void Prepare();

    protected abstract void Publish();

    private void Append(ReadOnlySpan<byte> bytes)
    {
        try
        {
            Content.Write(bytes);
        }
        catch (IOException e)
        {
            throw Unwritable(_path, e);
        }

        Bytes += bytes.Length;
    }

    private void Guard(Action act)
    {
        try
        {
            act();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw Unwritable(_path, e);
        }
    }
}
