using Cluster.Transactions.Protocol;

namespace Cluster.Silo.Transactions.Protocol;

/// <remarks>
/// An ordinary transaction that needs a lent item waits for its lock, and the participant asks the sequencer to return the item.
/// </remarks>
internal sealed partial class TransactionParticipant
{
    private TimeSpan _recallAt = TimeSpan.MaxValue;

    /// <summary>Whether the next holder of the item's lock would read the <see cref="Loan.Mark"/>.</summary>
    private bool IsLent(string item) => Loan.IsMark(Latest(item, out _));

    /// <summary>The value of an item, and the undecided promise that it comes from.</summary>
    private byte[]? Latest(string item, out PreparedTransaction? promised)
    {
        promised = _rules.ShowsPromises && _promised.TryGetValue(item, out var promises) ? promises[^1].Prepared : null;
        return promised is not null ? promised.Writes[item] : _record.Items.GetValueOrDefault(item).Value;
    }

    private void Recall(TransactionId waiting)
    {
        if (_recallAt != TimeSpan.MaxValue)
            return;
        _recallAt = _now + _settings.RecallInterval;
        Emit(new RecallEffect(waiting.StartedAt));
    }

    /// <summary>A recall may get lost, so it is repeated while a transaction waits.</summary>
    private void TickLoans()
    {
        if (_now < _recallAt)
            return;
        _recallAt = TimeSpan.MaxValue;
        _locks.Review();
    }
}
