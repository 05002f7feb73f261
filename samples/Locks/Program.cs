// Shows how to use locks. Run two copies at once: one becomes the leader, both make transfers, and neither waits forever for the other.
using Cluster;
using Cluster.Locks;
using Cluster.Locks.Fencing;

await using var cluster = await ClusterClient.ConnectAsync();
var locks = cluster.Locks;

// A lock with a fenced file. The file rejects older tokens, even from a process that believes it still holds the lock.
await using (var held = await locks.AcquireAsync("sample/report"))
{
    await new FencedFile("report.txt").WriteAsync($"written by process {Environment.ProcessId}", held.FencingToken);
    Console.WriteLine($"wrote report.txt under token {held.FencingToken}");
}

// The same with a replicated register. The cluster stores the latest token with the value.
await using (var held = await locks.AcquireAsync("sample/runs"))
{
    var runs = await new FencedRegister<int>(cluster.Registers, "sample/runs").UpdateAsync(now => now.Value + 1, held.FencingToken);
    Console.WriteLine($"run {runs.Value} of this sample, counted under token {runs.NewestToken}");
}

// Opposite transfers take two locks in opposite order. The deadlock victim gets an exception, releases its lock, and retries.
await Task.WhenAll(TransferAsync("accounts/1", "accounts/2"), TransferAsync("accounts/2", "accounts/1"));

// Alternatively, acquire all locks in one call, in an order that cannot deadlock.
await using (var both = await locks.AcquireAllAsync(["accounts/2", "accounts/1"]))
    Console.WriteLine($"closed the books of {string.Join(" and ", both.Select(held => held.Name))}");

// One process is the leader. The next takes over when the leader resigns, or within one lease (10 s) if it is killed.
await using var leadership = await locks.LeaderElection("sample/scheduler").CampaignAsync();
Console.WriteLine($"process {Environment.ProcessId} leads in term {leadership.Term}, for three seconds");
await Task.Delay(TimeSpan.FromSeconds(3), leadership.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
await leadership.ResignAsync();

async Task TransferAsync(string from, string to)
{
    using var transfer = LockOwner.Begin($"transfer from {from} to {to}");
    while (true)
    {
        try
        {
            await using var source = await locks.AcquireAsync(from);
            await Task.Delay(100); // long enough for the other transfer to take its first lock
            await using var target = await locks.AcquireAsync(to);
            Console.WriteLine($"{transfer} is done");
            return;
        }
        catch (DeadlockException deadlock)
        {
            Console.WriteLine(deadlock.Message);
        }
    }
}
