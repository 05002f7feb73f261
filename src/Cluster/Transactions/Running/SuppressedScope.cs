namespace Cluster.Transactions.Running;

/// <summary>Hides the ambient transaction from the current async flow until it is disposed.</summary>
internal sealed class SuppressedScope : IDisposable
{
    private readonly TransactionScope? _scope = TransactionScope.Current;
    private readonly string? _enumeration = Enumerations.Transaction;
    private readonly object? _orleans = OrleansTransactions.Current;
    private bool _isDisposed;

    public SuppressedScope() => Set(null, null, null);

    public void Dispose()
    {
        if (!Interlocked.Exchange(ref _isDisposed, true))
            Set(_scope, _enumeration, _orleans);
    }

    private static void Set(TransactionScope? scope, string? enumeration, object? orleans) =>
        (TransactionScope.Current, Enumerations.Transaction, OrleansTransactions.Current) = (scope, enumeration, orleans);
}
