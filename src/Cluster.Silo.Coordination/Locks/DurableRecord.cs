using System.Text.Json;
using Cluster.Silo.Storage;
using Orleans.Runtime;
using Orleans.Storage;

namespace Cluster.Silo.Locks;

/// <summary>
/// A grain's record, changed by pure functions and written with an ETag check. After a conflict, changes are reapplied to the other
/// activation's record. Changes that arrive during a write are batched into the next. Use only on the grain's scheduler.
/// </summary>
internal sealed class DurableRecord<T>(IGrainStorage storage, string stateName, GrainId grain) where T : class, new()
{
    private readonly List<Change> _waiting = [];
    private readonly JsonRow _row = new(storage, stateName, grain);
    private string? _eTag;
    private readonly ChangeSignal _changed = new();
    private Task? _refreshing;
    private bool _isWriting;
    private bool _isUncertain = true;

    /// <summary>The record as this activation last read or wrote it.</summary>
    public T Current { get; private set; } = new();

    /// <summary>Returns after <paramref name="timeout"/>, or sooner when the record has changed.</summary>
    public async Task ChangesWithinAsync(TimeSpan timeout) =>
        await _changed.Next.WaitAsync(timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

    /// <summary>Rereads the record, which another activation may have changed.</summary>
    public Task RefreshAsync() => _refreshing is { IsCompleted: false } ? _refreshing : _refreshing = ReadForAllAsync();

    private async Task ReadForAllAsync()
    {
        var before = _eTag;
        var found = await _row.ReadAsync();
        if (!_isWriting && _eTag == before)
            Accept(found);
    }

    private void Accept((string? Json, string? ETag) found)
    {
        var isNew = found.ETag != _eTag;
        _eTag = found.ETag;
        _isUncertain = false;
        if (isNew)
            SetCurrent(found.Json is { } json ? JsonSerializer.Deserialize<T>(json)! : new T());
    }

    /// <summary>
    /// Applies a change, and returns the function's result once the change is durable. The function may be called more than once.
    /// </summary>
    public Task<TResult> ChangeAsync<TResult>(Func<T, (T Changed, TResult Result)> change)
    {
        var waiting = new Change<TResult>(change);
        _waiting.Add(waiting);
        if (!_isWriting)
            _ = WriteAllAsync();
        return waiting.Done.Task;
    }

    private async Task WriteAllAsync()
    {
        _isWriting = true;
        while (_waiting.Count > 0)
        {
            Change[] batch = [.. _waiting];
            _waiting.Clear();
            try
            {
                await WriteAsync(batch);
                foreach (var change in batch)
                    change.Succeed();
            }
            catch (Exception e)
            {
                // The write's outcome is unknown. The callers receive the failure and retry the same idempotent operation.
                _isUncertain = true;
                foreach (var change in batch)
                    change.Fail(e);
            }
        }

        _isWriting = false;
    }

    private async Task WriteAsync(Change[] batch)
    {
        while (true)
        {
            if (_isUncertain)
                Accept(await _row.ReadAsync());
            var changed = batch.Aggregate(Current, (record, change) => change.Apply(record));
            if (ReferenceEquals(changed, Current))
                return;
            try
            {
                _eTag = await _row.WriteAsync(JsonSerializer.Serialize(changed), _eTag);
                SetCurrent(changed);
                return;
            }
            catch (InconsistentStateException)
            {
                _isUncertain = true;
            }
        }
    }

    private void SetCurrent(T record)
    {
        Current = record;
        _changed.Raise();
    }

    private abstract class Change
    {
        public abstract T Apply(T record);

        public abstract void Succeed();

        public abstract void Fail(Exception e);
    }

    private sealed class Change<TResult>(Func<T, (T Changed, TResult Result)> change) : Change
    {
        private TResult? _result;

        public TaskCompletionSource<TResult> Done { get; } = new();

        public override T Apply(T record)
        {
            (var changed, _result) = change(record);
            return changed;
        }

        public override void Succeed() => Done.SetResult(_result!);

        public override void Fail(Exception e) => Done.SetException(e);
    }
}
