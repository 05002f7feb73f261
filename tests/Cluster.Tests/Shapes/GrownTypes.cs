using Cluster.Transactions;
using Orleans.Concurrency;

namespace Cluster.Tests.Shapes;

[GenerateSerializer]
internal sealed record Customer([property: Id(0)] long Balance);

[GenerateSerializer]
internal sealed record CustomerOfYearsAgo([property: Id(0)] long Balance);

[GenerateSerializer]
internal sealed record CustomerWithPoints([property: Id(0)] long Balance, [property: Id(1)] long Points);

[GenerateSerializer, RemovedMembers("Points")]
internal sealed record CustomerWithoutPoints([property: Id(0)] long Balance);

[GenerateSerializer, RemovedMembers("Points")]
internal sealed record CustomerWithLevel([property: Id(0)] long Balance, [property: Id(1)] long Level);

[GenerateSerializer]
internal sealed record ActiveCustomer
{
    [Id(0)]
    public long Balance { get; init; }

    [Id(1)]
    public bool IsActive { get; init; } = true;
}

[GenerateSerializer]
internal sealed record Indebted(long Balance, long Debt);

[GenerateSerializer]
internal sealed record Rewarded(long Balance, long Bonus = 0);

[GenerateSerializer, RemovedMembers("Debt")]
internal sealed record Forgiven(long Balance, long Bonus = 5);

[GenerateSerializer]
internal sealed record Owing(long Balance, [property: StoredName("Debt")] long Owed);

internal sealed record Unmarked(long Balance);

[GenerateSerializer]
internal record struct Purse([property: Id(0)] long Cents);

[GenerateSerializer]
internal sealed class Till
{
    [Id(0)]
    public long Cents { get; set; }

    public async Task AddAsync(long cents)
    {
        await Task.Delay(1);
        Cents += cents;
    }

    public async ValueTask AddSoonAsync(long cents) => await AddAsync(cents);
}

internal interface IUpdatesGrain : IGrainWithStringKey
{
    /// <summary>Adds 5 to a state in the named way.</summary>
    Task AddAsync(string how);

    Task<long> TotalAsync();

    /// <summary>Starts five increments of one state, releases the holder of its lock, and awaits them.</summary>
    Task AddInParallelAsync();

    /// <summary>Locks that state until the increments have started.</summary>
    Task HoldAsync();

    Task UntilHeldAsync();
}

[Reentrant]
internal sealed class UpdatesGrain(
    [TransactionalState("number")] ITransactionalState<long> number,
    [TransactionalState("purse")] ITransactionalState<Purse> purse,
    [TransactionalState("till")] ITransactionalState<Till> till,
    [TransactionalState("customer")] ITransactionalState<Customer> customer) : Grain, IUpdatesGrain
{
    private readonly TaskCompletionSource _held = new(), _started = new();

    public Task UntilHeldAsync() => _held.Task;

    public async Task HoldAsync()
    {
        await number.WriteAsync(0);
        _held.TrySetResult();
        await _started.Task;
    }

    public Task AddInParallelAsync()
    {
        var increments = Task.WhenAll(Enumerable.Range(0, 5).Select(_ => number.UpdateAsync(now => now + 1)));
        _started.TrySetResult();
        return increments;
    }

    public async Task<long> TotalAsync() =>
        await number.ReadAsync() + (await purse.ReadAsync()).Cents + (await till.ReadAsync()).Cents;

    public async Task AddAsync(string how) => await (how switch
    {
        "struct" => purse.UpdateAsync(now => now.Cents += 5),
        "async struct" => purse.UpdateAsync(async now => now.Cents += await FiveAsync()),
        "block" => number.UpdateAsync(now =>
        {
            now += 5;
        }),
        "assignment" => till.UpdateAsync(now =>
        {
            now = new Till { Cents = now.Cents + 5 };
        }),
        "async assignment" => till.UpdateAsync(async now =>
        {
            now = new Till { Cents = await FiveAsync() + now.Cents };
        }),
        "async void" => till.UpdateAsync(new Action<Till>(async now => await now.AddAsync(5))),
#pragma warning disable CA2012, CS4014 // The mistake under test.
        "value task" => till.UpdateAsync(now => now.AddSoonAsync(5)),
#pragma warning restore CA2012, CS4014
        "postfix" => number.UpdateAsync(now => now++),
        "compound" => number.UpdateAsync(now => now += 5),
        "overlapping" => number.UpdateAsync(async now => now + await number.UpdateAsync(inner => inner + 5)),
        "throw" => number.UpdateAsync(_ => throw new ArgumentException("This still compiles.")),
        "in place" => till.UpdateAsync(now => now.Cents += 5),
        "async" => till.UpdateAsync(async now =>
        {
            await Task.Delay(1);
            now.Cents += 5;
        }),
        "task" => till.UpdateAsync(now => now.AddAsync(5)),
        "async result" => number.UpdateAsync(async now => now + await FiveAsync()),
        "old build" => customer.UpdateAsync(now => now with { Balance = now.Balance + 5 }),
        _ => customer.WriteAsync(new Customer((await customer.ReadAsync()).Balance + 5)),
    });

    private static async Task<long> FiveAsync()
    {
        await Task.Delay(1);
        return 5;
    }
}

/// <summary>Writes a value, if one is given, to a grain's customer, and returns the state.</summary>
[GenerateSerializer]
internal sealed record DeclaredCustomer<T>(IUpdatesGrain Grain, T? Value) : IDeclaredTransaction<T>
    where T : class
{
    private DeclaredState<T> State => DeclaredState.Of<T>(Grain, "customer");

    public IEnumerable<DeclaredState> States => [State];

    public T Run(DeclaredStates states) => Value is null ? states.Read(State) : states.Update(State, _ => Value);
}
