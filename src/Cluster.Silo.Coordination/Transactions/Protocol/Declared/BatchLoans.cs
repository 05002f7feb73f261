using Cluster.Silo.Transactions.Durability;

namespace Cluster.Silo.Transactions.Protocol;

/// <summary>
/// The borrowed items in one attempt at a batch. The home keeps their values, so the batch needs no message to their participants. Only a
/// batch that has locked an item at its participant can borrow or return it.
/// </summary>
/// <param name="policy">Chooses what to borrow.</param>
/// <param name="skipped">The items that the attempt does not lock, because it expects them at the home.</param>
/// <param name="rules">The protocol rules, which the simulation overrides to plant faults.</param>
internal sealed class BatchLoans(BorrowingPolicy policy, IReadOnlySet<DeclaredItem> skipped, DeclaredRules rules)
{
    /// <summary>The home's item that holds the borrowed values.</summary>
    public const string Item = "declared/borrowed";

    private readonly HashSet<DeclaredItem> _lent = [];
    private readonly HashSet<DeclaredItem> _wanted = [];
    private Dictionary<DeclaredItem, byte[]?> _borrowed = [];

    public IReadOnlySet<DeclaredItem> Skipped => skipped;

    /// <summary>Whether the attempt has to read <see cref="Item"/>.</summary>
    public bool IsNeeded => skipped.Count + _lent.Count + _wanted.Count > 0;

    /// <summary>Records that an item was read under its participant's lock.</summary>
    public void Read(DeclaredItem item, byte[]? value, TimeSpan now)
    {
        if (Loan.IsMark(value))
            _lent.Add(item);
        if (policy.Wants(item, now) && policy.Fits(item, value))
            _wanted.Add(item);
    }

    /// <summary>Adds the borrowed values to <paramref name="values"/>.</summary>
    /// <returns>False if the home lacks an expected item.</returns>
    public bool TryFill(byte[]? stored, Dictionary<DeclaredItem, byte[]?> values)
    {
        _borrowed = BorrowedItemsCodec.Decode(stored);
        policy.Borrowed = _borrowed.Keys;
        foreach (var item in skipped.Concat(_lent))
        {
            if (!_borrowed.TryGetValue(item, out var value) && rules.ChecksLoans)
                return false;
            values[item] = value;
        }

        return true;
    }

    /// <summary>Moves the writes of borrowed items to the home, and adds the writes that borrow and return items.</summary>
    /// <returns>False when a skipped item has grown too large to stay borrowed.</returns>
    public bool TrySettle(DeclaredItem home, IReadOnlyDictionary<DeclaredItem, byte[]?> values, Dictionary<DeclaredItem, byte[]?> writes)
    {
        foreach (var item in skipped)
        {
            if (writes.Remove(item, out var value) && !policy.Fits(item, _borrowed[item] = value))
                return false;
        }

        foreach (var item in _lent.Union(_wanted))
        {
            var value = writes.GetValueOrDefault(item, values[item]);
            if (rules.ForgetsReturned)
                _borrowed.Remove(item);
            if (_wanted.Contains(item) && _borrowed.Count < policy.Settings.MaxItems && policy.Fits(item, value))
                (_borrowed[item], writes[item]) = (value, Loan.Mark);
            else if (_lent.Contains(item))
                writes[item] = value;
        }

        writes[home] = BorrowedItemsCodec.Encode(_borrowed);
        return true;
    }
}
