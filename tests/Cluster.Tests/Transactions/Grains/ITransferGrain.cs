namespace Cluster.Tests.Transactions;

public interface ITransferGrain : IGrainWithIntegerKey
{
    Task TransferAsync(string from, string to, long amount);

    /// <summary>Adds the amount in its own <c>RunAsync</c>, which throws, and catches the exception.</summary>
    Task AddAndGiveUpAsync(string to, long amount);

    /// <summary>Runs a transaction that needs three attempts, and returns how many of them ran on the grain's scheduler.</summary>
    Task<int> CountAttemptsInTheGrainAsync();

    Task TransferDeclaredAsync(string from, string to, long amount);
}
