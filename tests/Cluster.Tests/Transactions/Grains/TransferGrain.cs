using Cluster.Transactions;

namespace Cluster.Tests.Transactions;

/// <summary>A grain that runs transactions itself.</summary>
internal sealed class TransferGrain(ClusterClient cluster) : Grain, ITransferGrain
{
    public Task TransferAsync(string from, string to, long amount) => cluster.Transactions.RunAsync(async _ =>
    {
        await GrainFactory.GetGrain<IAccountGrain>(from).AddAsync(-amount);
        await GrainFactory.GetGrain<IAccountGrain>(to).AddAsync(amount);
    });

    public async Task AddAndGiveUpAsync(string to, long amount)
    {
        try
        {
            await cluster.Transactions.RunAsync(async _ =>
            {
                await GrainFactory.GetGrain<IAccountGrain>(to).AddAsync(amount);
                throw new InvalidOperationException("given up");
            });
        }
        catch (InvalidOperationException)
        {
            // The failed call's writes must not be committed.
        }
    }

    public async Task<int> CountAttemptsInTheGrainAsync()
    {
        var (scheduler, attempts, inside) = (TaskScheduler.Current, 0, 0);
        await cluster.Transactions.RunAsync(transaction =>
        {
            attempts++;
            inside += TaskScheduler.Current == scheduler ? 1 : 0;
            transaction.Enlist(new RecordingParticipant("hesitant", () => attempts < 3 ? TransactionVote.No : TransactionVote.Yes));
            return Task.CompletedTask;
        });
        return inside;
    }

    public Task TransferDeclaredAsync(string from, string to, long amount) => cluster.Transactions.RunDeclaredAsync(
        new DeclaredTransfer(GrainFactory.GetGrain<IAccountGrain>(from), GrainFactory.GetGrain<IAccountGrain>(to), amount));
}
