using Cluster.Sagas;

namespace Cluster.Tests.Sagas;

/// <summary>The entries of a register's step barrier live as long as their sagas.</summary>
[Collection(nameof(SharedSagas))]
public sealed class RegisterBarrierTests(SagaCluster cluster)
{
    private readonly string _script = Guid.NewGuid().ToString("N");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Compensation_AYearAndManySagasAfterItsStep_UndoesIt()
    {
        var saga = await StartAsync();
        await HasSeatAsync(saga);
        var stored = await ReadAsync();
        var key = Assert.Single(stored.Ledger.Keys);
        stored.Ledger.Remove(key);
        stored.Ledger.Enter(key, SagaOperation.Run, TimeProvider.System.GetUtcNow().AddYears(-1));
        await SeatSaga.Register(cluster.Client, _script).WriteAsync(stored, cancellationToken: Token);
        await CompleteAsync(40);

        await saga.CancelAsync("too late", cancellationToken: Token);

        Assert.Equal(SagaState.Compensated, (await saga.WaitAsync(Token)).State);
        Assert.Equal(40, (await ReadAsync()).Value!.Taken);
    }

    [LongestFact]
    public async Task Register_AfterMoreSagasThanItHasRoomFor_KeepsFewEntries()
    {
        await CompleteAsync(600);

        var stored = await ReadAsync();
        Assert.Equal(600, stored.Value!.Taken);
        Assert.InRange(stored.Ledger.Count, 1, 32);
    }

    [Fact]
    public async Task Steps_ThatArriveTogether_KeepOnlyTheChangesThatWereNotRefused()
    {
        var ended = await Task.WhenAll(Enumerable.Range(0, 3 * GuestSaga.MaxGuests).Select(async number =>
        {
            var saga = await cluster.Sagas.StartAsync("guest", $"{_script}-{number}", new Play { Script = _script }, Token);
            return await saga.WaitAsync(Token);
        }));

        var guests = (await GuestSaga.Register(cluster.Client, _script).ReadAsync(cancellationToken: Token)).Value!.Value!;
        Assert.Equal(GuestSaga.MaxGuests, guests.Count);
        Assert.Equivalent(ended.Where(saga => saga.State == SagaState.Completed).Select(saga => saga.Id), guests, strict: true);
    }

    [Fact]
    public async Task Attempt_AfterItsEntryWasRemoved_HasNoEffect()
    {
        var release = new TaskCompletionSource();
        var script = Script.Of(_script).On("attempt 1", (_, _) => release.Task);
        await (await cluster.Sagas.StartAsync("late-seat", _script, new Play { Script = _script }, Token)).WaitAsync(Token);
        await CompleteAsync(40);
        Assert.DoesNotContain((await ReadAsync()).Ledger.Keys, key => key.StartsWith(_script, StringComparison.Ordinal));

        release.SetResult();

        await Eventually.TrueAsync(() => script.Count("attempt 1: SagaStepRefusedException") == 1, "the late attempt is refused");
        Assert.Equal(41, (await ReadAsync()).Value!.Taken);
    }

    [Fact]
    public async Task Register_FullOfUnfinishedSagas_SaysSo_AndAllCanRollBack()
    {
        await SeatSaga.Register(cluster.Client, _script)
            .WriteAsync(new() { Value = new Seats(0, new string('x', 63 << 10)) }, cancellationToken: Token);
        List<SagaHandle> sagas = [];
        do
            sagas.Add(await StartAsync());
        while (await HasSeatAsync(sagas[^1]));

        var refused = await sagas[^1].WaitAsync(Token);
        Assert.Equal(SagaState.Compensated, refused.State);
        Assert.Contains($"The step barrier of register 'tests/{_script}/seats' is full", refused.Failure, StringComparison.Ordinal);
        Assert.Equal(sagas.Count - 1, (await ReadAsync()).Value!.Taken);

        foreach (var saga in sagas[..^1])
        {
            await saga.CancelAsync("no more", cancellationToken: Token);
            await saga.WaitAsync(Token);
        }

        await CompleteAsync(1);
        Assert.Equal(1, (await ReadAsync()).Value!.Taken);
    }

    [Fact]
    public async Task Step_ThatChangesOneRegisterTwice_FailsInsteadOfSkippingTheSecondChange()
    {
        var saga = await cluster.Sagas.StartAsync("seat", _script, new Play { Script = _script, Notes = ["twice"] }, Token);

        Assert.False(await HasSeatAsync(saga));
        Assert.Contains("would skip a second change", (await saga.WaitAsync(Token)).Failure, StringComparison.Ordinal);
        Assert.Equal(0, (await ReadAsync()).Value!.Taken);
    }

    private static async Task<bool> HasSeatAsync(SagaHandle saga) =>
        (await saga.WatchAsync(Token).FirstAsync(status => status.IsFinal || status.Steps[0].State == SagaStepState.Done, Token)).State
            == SagaState.Running;

    private Task<SagaHandle> StartAsync() =>
        cluster.Sagas.StartAsync("seat", Guid.NewGuid().ToString().PadRight(105, '-'), new Play { Script = _script }, Token);

    private Task CompleteAsync(int sagas) => Parallel.ForAsync(0, sagas, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (_, _) =>
    {
        var saga = await StartAsync();
        await saga.SignalAsync("go", cancellationToken: Token);
        Assert.Null((await saga.WaitAsync(Token)).Failure);
    });

    private async Task<Guarded<Seats>> ReadAsync() =>
        (await SeatSaga.Register(cluster.Client, _script).ReadAsync(cancellationToken: Token)).Value!;
}
