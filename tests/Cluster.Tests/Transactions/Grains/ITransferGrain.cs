namespace Cluster.Tests.Transactions;

public interface ITransferGrain : IGrainWithIntegerKey
{
    Task TransferAsync(string from, string to, long amount);

    /// <summary>Adds in a <c>RunAsync</c> of its own that throws, and catches that.</summary>
    Task AddAndGiveUpAsync(string to, long amount);

    /// <summary>
    /// Runs a transaction that needs three attempts, and tells how many of them ran as the grain's own code does, one at a time.
    /// </summary>
    Task<int> CountAttemptsInTheGrainAsync();

    Task TransferDeclaredAsync(string from, string to, long amount);
}
