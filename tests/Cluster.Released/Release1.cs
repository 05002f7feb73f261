using Cluster;
using Cluster.Locks.Fencing;
using Cluster.Registers;
using Trips;
using static Checks;

/// <summary>What 0.1.0 stored: registers of each kind, a transaction, locks, a saga and a job.</summary>
internal static class Release1
{
    public static async Task CheckAsync(ClusterClient cluster)
    {
        var registers = cluster.Registers;
        for (var i = 0; i < 200; i++)
            Expect($"strong/{i}", i * i, (await registers.Get<int>($"released/strong/{i}").ReadAsync()).Value);
        Expect("text", "Grüße, 世界", (await registers.Get<string>("released/text").ReadAsync()).Value);
        Expect("eventual", "by any replica", (await registers.Get<string>("released/eventual").ReadAsync(ConsistencyLevel.Eventual)).Value);
        Expect("gone", false, (await registers.Get<string>("released/gone").ReadAsync()).Exists);
        Expect("counter", 34L, await registers.Counter("released/counter").ReadAsync());
        Expect("set", "b", string.Join(",", await registers.Set<string>("released/set").ReadAsync()));
        Expect("map", 5, (await registers.Map<int>("released/map").ReadAsync())["k"].Single());
        Expect("many", "one", (await registers.MultiValue<string>("released/many").ReadAsync()).Single());
        Expect("from", -30, (await registers.Get<int>("released/from").ReadAsync()).Value);
        Expect("to", 30, (await registers.Get<int>("released/to").ReadAsync()).Value);
        var before = (await registers.Get<long>("released/token").ReadAsync()).Value;
        await using (var held = await cluster.Locks.AcquireAsync("released/lock"))
            Expect("a later token is greater", true, held.FencingToken > before);
        Expect("fenced", 9, (await new FencedRegister<int>(registers, "released/fenced").PeekAsync()).Value);
        Expect("latch", 2, await cluster.Locks.CountDownLatch("released/latch").GetCountAsync());
        Expect("stock", 4, await Stock.LeftAsync(cluster, "flight", "Oslo"));
        Expect("saga", true, (await cluster.Sagas.Get("released-saga").WaitAsync<Trip>()).IsCompleted);
        var counted = await cluster.Data.Get("released-job").WaitAsync();
        Expect("job", "three 3 of 6", $"{counted.Top[0].Key} {counted.Top[0].Value} of {counted.Total}");
    }
}
