using Cluster.Streams;
using Cluster.Streams.Protocol;

namespace Cluster.Tests.Streams.Inputs;

/// <summary>Reads changes as a stream does, with commits and crashes. Applies them to a row set that rejects duplicates.</summary>
internal sealed class ChangeReplay<T>(IStreamSource<RowChange<T>> source, StreamPlan? plan = null) : IAsyncDisposable
{
    private (string? Position, int Count, T[] Rows) _committed = (null, 0, []);

    public StreamPlan Plan { get; } = ((IOwningSource)source).Plan =
        plan ?? new("Re-play", "", null) { Life = Guid.NewGuid(), Pieces = [new(PieceKind.Source, "", "", "", 0)] };

    public IStreamReader<RowChange<T>>? Reader { get; private set; }

    public int Limit { get; set; } = 4096;

    public List<RowChange<T>> Changes { get; } = [];

    public HashSet<T> Rows { get; private set; } = [];

    public async Task ReadUntilAsync(Func<bool> isDone)
    {
        using var limit = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        Reader ??= await source.OpenAsync("changes", _committed.Position, limit.Token);
        while (!isDone())
        {
            Assert.Null(Reader.Bad);
            limit.Token.ThrowIfCancellationRequested();
            await (Reader.Arrival ?? Task.CompletedTask).WaitAsync(limit.Token);
            List<RowChange<T>> read = [];
            await Reader.ReadAsync(read, Limit, limit.Token);
            read.ForEach(Apply);
        }
    }

    public Task CatchUpAsync() => ReadUntilAsync(() => Reader!.Waiting is null);

    public Task ReadSomeAsync()
    {
        var before = Changes.Count;
        return ReadUntilAsync(() => Changes.Count > before);
    }

    public async Task<DeadLetter> ReadToBadAsync()
    {
        await ReadUntilAsync(() => Reader!.Bad is not null);
        return Reader!.Bad!;
    }

    public void Commit()
    {
        _committed = (Reader!.Position, Changes.Count, [.. Rows]);
        Reader.Commit(Reader.Position);
    }

    public void Restore(string position) => _committed.Position = position;

    /// <summary>Rolls back to the last commit, and returns the old reader, which is still open.</summary>
    public IStreamReader<RowChange<T>> Abandon()
    {
        (var old, Reader, Rows) = (Reader!, null, [.. _committed.Rows]);
        Changes.RemoveRange(_committed.Count, Changes.Count - _committed.Count);
        return old;
    }

    public ValueTask StopAsync()
    {
        Commit();
        return Abandon().DisposeAsync();
    }

    public ValueTask DisposeAsync() => Reader?.DisposeAsync() ?? default;

    private void Apply(RowChange<T> change)
    {
        Assert.True(Changes.Count == 0 || change.Time >= Changes[^1].Time);
        Changes.Add(change);
        Rows = change.Kind == ChangeKind.Clear ? [] : Rows;
        if ((change.Kind is ChangeKind.Update or ChangeKind.Delete && !Rows.Remove(change.Before!))
            || (change.Kind is ChangeKind.Update or ChangeKind.Insert && !Rows.Add(change.After!)))
        {
            Assert.Fail($"{change} does not continue the changes before it.");
        }
    }
}
