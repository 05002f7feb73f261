// Shows consistency levels on this folder's cluster: increments a register with strong writes, then reads it at cheaper levels.
using Cluster;
using Cluster.Registers;

await using var cluster = await ClusterClient.ConnectAsync();

var counter = cluster.Registers.Get<int>("samples/counter");

// Linearizable: none of 100 concurrent increments is lost.
await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => counter.UpdateAsync(now => now.Value + 1).AsTask()));
Show("strong", await counter.ReadAsync());

// At most one second stale, and usually without contacting other replicas.
Show("bounded", await counter.ReadAsync(ConsistencyLevel.BoundedStaleness(TimeSpan.FromSeconds(1))));

// Reads the nearest replica. This works even if it is the only one left.
Show("eventual", await counter.ReadAsync(ConsistencyLevel.Eventual));

// A session reads its own writes, even after its token is passed to another process.
var note = cluster.Registers.Get<string>("samples/note");
var session = new RegisterSession();
await note.WriteAsync($"counted to {(await counter.ReadAsync()).Value}", ConsistencyLevel.Session(session));
Show("session", await note.ReadAsync(ConsistencyLevel.Session(RegisterSession.Parse(session.ToString()))));

static void Show<T>(string level, RegisterValue<T> read) =>
    Console.WriteLine(
        $"{level,-8} {read.Value} at version {read.Version}, from {read.Replica}, stale by "
        + $"{read.Staleness?.TotalMilliseconds.ToString("0") ?? "?"} ms at most");
