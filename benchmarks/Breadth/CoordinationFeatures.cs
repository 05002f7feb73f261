using System.Text.Json;
using Cluster.Schedules;
using Trips;

namespace Cluster.Benchmarks.Breadth;

/// <summary>Locks, registers, sagas and schedules.</summary>
internal sealed class CoordinationFeatures(Interfaces via)
{
    private const string Cron = "0 2 * * *", Statement = "CREATE OR REPLACE TABLE nightly AS SELECT 1 AS one";
    private const int Tickets = 1000;

    private static readonly Trip Trip = new() { Traveller = "traveller", Destination = "Lisbon", Budget = 1000 };

    public BreadthWork[] All() => [Lock(), WriteRegister(), ListRegisters(), Saga(), Schedule()];

    /// <summary>For a call that has no result, and fails if it has no effect.</summary>
    private static Func<int, Task<long>> Done(Func<int, Task> call) => async size =>
    {
        await call(size);
        return size;
    };

    private static string NewId() => Guid.NewGuid().ToString("N");

    private BreadthWork Lock() => new("lock and release", 1)
    {
        CSharp = Done(async _ => await (await via.Client.Locks.AcquireAsync("own")).DisposeAsync()),
        Cli = Done(_ => via.Cli.RunAsync("lock", "run", "cli", "--", "true")),
        Http = Done(async _ =>
        {
            var held = await via.PostAsync("locks/http/acquire", new { });
            await via.PostAsync("locks/http/release", new { lease = held.GetProperty("lease").GetString() });
        }),
    };

    private BreadthWork WriteRegister() => new("write a register: characters", 10, 6_000, 60_000)
    {
        CSharp = Done(async size => await via.Client.Registers.Get<string>("text").WriteAsync(new string('x', size))),
        Cli = Done(size => via.Cli.RunAsync("register", "set", "text", new string('x', size))),
        Http = Done(size => via.SendAsync(HttpMethod.Put, "registers/text", new { value = new string('x', size) })),
    };

    private BreadthWork ListRegisters() => new("list registers", 10, 1_000, 10_000)
    {
        Prepare = async size =>
        {
            foreach (var numbers in Enumerable.Range(0, size).Chunk(500))
                await via.Client.Registers.WriteManyAsync(numbers.ToDictionary(number => $"of-{size}/{number}", number => $"{number}"));
        },
        CSharp = async size => (await via.Client.Registers.ListAsync($"of-{size}/", size)).Count,
        Cli = async size => (await via.RunAsync("register", "list", "--prefix", $"of-{size}/", "--limit", $"{size}")).GetArrayLength(),
        Http = async size => (await via.GetAsync($"registers?prefix=of-{size}/&limit={size}")).GetArrayLength(),
    };

    private BreadthWork Saga() => new("run a saga", 1)
    {
        Prepare = _ => Stock.OpenAsync(via.Client, Trip.Destination, Tickets, Tickets, Tickets),
        CSharp = Done(async _ => await (await via.Client.Sagas.StartAsync(nameof(TripSaga), NewId(), Trip)).WaitAsync()),
        Cli = Done(_ => via.Cli.RunAsync(
            "saga", "start", nameof(TripSaga), NewId(), "--state", JsonSerializer.Serialize(Trip, JsonSerializerOptions.Web), "--wait")),
        Http = Done(async _ =>
        {
            var started = await via.PostAsync("sagas", new { kind = nameof(TripSaga), state = Trip });
            await via.SendAsync(HttpMethod.Get, $"sagas/{started.GetProperty("id")}/watch");
        }),
    };

    private BreadthWork Schedule() => new("set a schedule", 1)
    {
        CSharp = Done(_ => via.Client.Schedules.SetAsync(new ScheduleDefinition(NewId(), Cron) { Sql = Statement })),
        Cli = Done(_ => via.Cli.RunAsync("schedule", "set", NewId(), Statement, "--cron", Cron)),
        Http = Done(_ => via.SendAsync(HttpMethod.Put, $"schedules/{NewId()}", new { cron = Cron, sql = Statement })),
    };
}
