// A bank: each account is a grain, and a transfer is a transaction across two of them. The sample hosts its own silo, because a silo can
// run only the grains in its program.
using Bank;
using Cluster;
using Cluster.Transactions;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

string[] owners = ["alice", "bob", "carol", "dave"];
const long Opening = 1000;

var builder = Host.CreateApplicationBuilder(args);
builder.Logging.SetMinimumLevel(LogLevel.Error); // keep logs out of the sample's output
var data = Path.Combine(builder.Configuration["data"] ?? Path.Combine(Path.GetTempPath(), "cluster-bank"), "silo");
builder.UseOrleans(silo => silo.AddCluster().UseSqlite(data).AddOutboxHandler<Receipt, ReceiptPrinter>());
using var host = builder.Build();
await host.StartAsync();
var cluster = host.Services.GetRequiredService<ClusterClient>();
var transactions = cluster.Transactions;

// Open all accounts atomically. On later runs, they already exist.
await transactions.RunAsync(async _ =>
{
    foreach (var owner in owners)
        await Account(owner).AddAsync(Opening - await Account(owner).BalanceAsync());
});

// A transfer sends its receipt if and only if it commits. An exception aborts the transfer: bob's 5,000 are never visible, and no receipt
// is sent for them.
await TransferAsync("alice", "bob", 30, receipt: true);
try
{
    await TransferAsync("alice", "bob", 5000, receipt: true);
}
catch (InvalidOperationException refused)
{
    Console.WriteLine(refused.Message);
}

// The outbox delivers the receipt shortly after the commit, and retries until the handler accepts it.
var printer = host.Services.GetRequiredService<ReceiptPrinter>();
while (printer.Printed == 0)
    await Task.Delay(10);

// A declared transaction is sent to the silo, which runs it in a batch with others. Use it for heavily contended accounts.
var left = await transactions.RunDeclaredAsync(new Transfer(Account("alice"), Account("bob"), 10));
Console.WriteLine($"alice has {left} left");

// Run many concurrent transfers over a few accounts. Half of them are declared. The others are retried when they conflict, oldest first. No
// reader sees money in transit.
var seconds = builder.Configuration.GetValue("seconds", 2);
using var closing = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
var transfers = await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => WorkAsync()).Append(AuditAsync()));
Console.WriteLine($"{transfers.Sum()} transfers by 8 clerks in {seconds} s");

var final = await BalancesAsync();
Console.WriteLine(string.Join(", ", owners.Zip(final, (owner, balance) => $"{owner} {balance}")));
Console.WriteLine($"total {final.Sum()} of {owners.Length * Opening}");
await host.StopAsync();
return final.Sum() == owners.Length * Opening ? 0 : 1;

IAccountGrain Account(string owner) => cluster.Grains.GetGrain<IAccountGrain>(owner);

// Deposit first, so that a failed withdrawal has something to roll back.
Task TransferAsync(string from, string to, long amount, bool receipt = false) => transactions.RunAsync(async transaction =>
{
    if (receipt)
        transaction.Send(new Receipt(from, to, amount));

    await Account(to).AddAsync(amount);
    await Account(from).AddAsync(-amount);
});

// A snapshot read sees all balances at one point in time and blocks no transfer.
Task<long[]> BalancesAsync() => transactions.ReadAsync(_ => Task.WhenAll(owners.Select(owner => Account(owner).BalanceAsync())));

async Task<int> WorkAsync()
{
    var done = 0;
    while (!closing.IsCancellationRequested)
    {
        var (from, to) = (Random.Shared.Next(owners.Length), Random.Shared.Next(owners.Length));
        try
        {
            var amount = Random.Shared.Next(1, 50);
            await (done % 2 == 0
                ? TransferAsync(owners[from], owners[to], amount)
                : transactions.RunDeclaredAsync(new Transfer(Account(owners[from]), Account(owners[to]), amount)));
            done++;
        }
        catch (InvalidOperationException)
        {
            // Insufficient funds. Continue with the next transfer.
        }
    }

    return done;
}

async Task<int> AuditAsync()
{
    while (!closing.IsCancellationRequested)
    {
        var total = (await BalancesAsync()).Sum();
        if (total != owners.Length * Opening)
            throw new InvalidOperationException($"A snapshot shows {total}: money was made or lost.");
    }

    return 0;
}
