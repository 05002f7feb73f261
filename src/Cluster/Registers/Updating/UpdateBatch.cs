using Cluster.Registers.Protocol;

namespace Cluster.Registers.Updating;

/// <summary>
/// Applies updates of one register in order, and writes the last result with one compare-and-set. A state machine: call
/// <see cref="Plan"/> and <see cref="Receive"/> in turn until it <see cref="IsOver"/>. Decision 131 says why it is linearizable.
/// </summary>
/// <param name="updates">The updates. All their calls have begun.</param>
/// <param name="remembered">What the register held at some earlier time, or null.</param>
internal sealed class UpdateBatch(IEnumerable<QueuedUpdate> updates, RegisterReply? remembered)
{
    private readonly List<QueuedUpdate> _open = [.. updates];
    private readonly List<(QueuedUpdate Update, int Writes, Exception? Failure)> _tried = [];
    private RegisterReply? _known = remembered;
    private CombinedWrite? _write;
    private bool _isFresh;
    private bool _combines = true;

    public bool IsOver => _open.Count == 0;

    /// <summary>Runs the functions. Returns the write to send, or null if the batch is over or needs a strong read.</summary>
    public CombinedWrite? Plan()
    {
        _open.RemoveAll(update => update.Token.IsCancellationRequested && update.TrySetCanceled(update.Token));
        _tried.Clear();
        _write = _known is null ? null : Apply(_known);

        // A function that has thrown over a remembered value may accept the current one.
        if (_write is null && _isFresh)
            Complete(_known!, writes: 0);

        return _write;
    }

    /// <summary>Takes the response to the planned write or read.</summary>
    public void Receive(RegisterReply reply)
    {
        if (_write is { } write && reply.Kind == RegisterReplyKind.Done)
        {
            Complete(reply, write.SkippedVersions + 1);
            (_known, _combines) = (reply with { Value = write.Value }, true);
        }
        else
        {
            // A silo refuses several updates if the next versions are not those that their functions were given.
            _combines = _write is null || reply.Version != _known!.Version;
            _known = reply;
        }

        _isFresh = true;
    }

    /// <summary>Fails all updates that have no outcome yet.</summary>
    public void Fail(Exception failure) => _open.ForEach(update => update.SetException(failure));

    private static RegisterVersion Plus(RegisterVersion version, int steps) => version with { Step = version.Step + steps };

    private CombinedWrite? Apply(RegisterReply known)
    {
        // A client cannot predict the version that an absent register gets.
        var limit = _combines && known.Value is not null ? ushort.MaxValue : 1;
        var (current, writes) = (known, 0);
        foreach (var update in _open.TakeWhile(_ => writes < limit))
        {
            try
            {
                var value = update.Apply(current);
                current = known with { Value = value, Version = Plus(known.Version, ++writes), ExpiresAt = null };
                _tried.Add((update, writes, null));
            }
            catch (Exception e)
            {
                // The caller gets it once the value that the function saw is certain.
                _tried.Add((update, writes, e));
            }
        }

        if (writes == 0)
            return null;

        // A function that has thrown after the last change runs again, because a single change may get another version than predicted.
        _tried.RemoveAll(tried => tried.Failure is not null && tried.Writes == writes);
        var expected = known.Value is null ? RegisterVersion.None : known.Version;
        return new(expected, _isFresh ? null : known.Value, current.Value!, (ushort)(writes - 1));
    }

    private void Complete(RegisterReply last, int writes)
    {
        foreach (var (update, upToOwn, failure) in _tried)
        {
            if (failure is null)
                update.SetResult(last with { Version = Plus(last.Version, upToOwn - writes) });
            else
                update.SetException(failure);
        }

        _open.RemoveRange(0, _tried.Count);
    }
}

/// <summary>A compare-and-set, with the members of its <see cref="RegisterOp"/>.</summary>
internal sealed record CombinedWrite(RegisterVersion Expected, byte[]? ExpectedValue, byte[] Value, ushort SkippedVersions);
