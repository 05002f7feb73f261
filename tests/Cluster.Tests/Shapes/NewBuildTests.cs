using System.Text.Json;
using System.Text.Json.Serialization;
using Cluster.Silo.Streams.Hosting;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Cluster.Tests.Streams;
using Microsoft.Extensions.DependencyInjection;
using StreamStorage = Cluster.Silo.Streams.Driving.StreamStorage;

namespace Cluster.Tests.Shapes;

/// <summary>Type changes on two silos.</summary>
[Collection(nameof(StreamSilos))]
public sealed class NewBuildTests(StreamSilos cluster)
{
    private static CancellationToken Ended => TestContext.Current.CancellationToken;

    [LongestFact]
    public Task ViewRows_UnderTheNextBuild_AreCarriedOverOrRefused() => Task.WhenAll(
        TypeChanges.All.Values.Select((change, number) => (Task)change.Run(this, nameof(UpgradeViewAsync), $"retyped{number}")!));

    /// <summary>The test above reads waiting events under the changes that a view accepts. These are the other changes.</summary>
    [LongFact]
    public Task PushedEvents_UnderTheNextBuild_AreCarriedOverOrWait() => Task.WhenAll(
        TypeChanges.All.Values.Where(change => change.Carried is null).Select((change, number) =>
            (Task)change.For(StoredAs.PushedEvent).Run(this, nameof(UpgradeEventAsync), $"waiting{number}")!));

    [LongestFact]
    public async Task Groups_ThatVersion03Stored_KeepTheirEnumNames()
    {
        var stream = await Phases<Phase>("phases").StartAsync("phases", Ended);
        await stream.PushAsync([Phase.Paid, Phase.Paid, Phase.Shipped], null, Ended);
        await cluster.ShowsAsync("phases", "Paid 2", "Shipped 1");
        await stream.StopAsync(Ended);
        var grain = cluster.Silos[0].Services.GetRequiredService<IGrainFactory>().GetGrain<IStreamGrain>("phases");
        var services = cluster.Silos[0].Services.GetRequiredService<StreamServices>();
        var storage = new StreamStorage(grain.GetGrainId(), services.Storage, services.Time, services.Logger);
        var stored = (await storage.ReadAsync())!;
        var pieces = stored.Plan.Pieces.Select(piece => new StreamPiece(piece.Kind, piece.Title, piece.Form, piece.Detail, piece.Slot));
        Assert.True(await storage.WriteAsync(stored with { Plan = stored.Plan with { Pieces = [.. pieces] } }, Ended));
        await grain.AsReference<Orleans.Core.Internal.IGrainManagementExtension>().DeactivateOnIdle();
        await Eventually.GivesAsync(
            async () =>
            {
                await stream.GetStatusAsync(Ended);
                return (await storage.ReadAsync())!.Plan;
            },
            plan => plan.IsDescribed());

        var refused = await Phases<PhaseUnpaid>("phases").PlanUpgradeAsync("phases", Ended);
        await Phases<PhaseWithHeld>("phases").StartAsync("phases", Ended);
        await stream.PushAsync([PhaseWithHeld.Held, PhaseWithHeld.Paid], null, Ended);

        Assert.Equal(["GroupBy of Phase: in its key, the enum member Paid was removed or renamed."], refused.Differences);
        await cluster.ShowsAsync("phases", "Held 1", "Paid 3", "Shipped 1");
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public async Task PushedEvent_ThatLacksANewProperty_WaitsForTheOldBuild()
    {
        var old = cluster.Streams.From(new PushedEvents<Pay>()).Select(pay => pay.Tax).ToView("taxes");
        var stream = await old.StartAsync("taxes", Ended);
        await stream.StopAsync(Ended);
        await stream.PushAsync([new Pay(100, 19)], null, Ended);

        await cluster.Streams.From(new PushedEvents<PayRenamed>()).Select(pay => pay.Tip).ToView("taxes").StartAsync("taxes", Ended);
        await ReportsAsync(stream, "no field for Tip");
        await old.StartAsync("taxes", Ended);

        await cluster.ShowsAsync("taxes", 19);
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public Task PushedEvent_ThatWouldChangeItsMeaning_WaitsForTheOldBuild() => Task.WhenAll(
        UpgradeWaitingAsync<PayWithNote, PayWithMemo>("memos", """{"note":"a","net":1,"tax":2}""", "renamed to Memo"),
        UpgradeWaitingAsync<Box<Phase>, Box<PhaseWithHeld>>("numbered", """{"value":1}""", "Paid has another number"),
        UpgradeWaitingAsync<Dictionary<string, Phase[]>, Dictionary<string, PhaseWithHeld[]>>("nested", """{"a":[0,"2"]}""", "number 2"));

    [LongFact]
    public Task PushedEvent_ThatKeepsItsMeaning_IsRead() => Task.WhenAll(
        UpgradeWaitingAsync<PayWithNote, Pay>("unnoted", """{"note":"a","net":1,"tax":2}""", null),
        UpgradeWaitingAsync<PayWithNote, PayWithRemark>("remarks", """{"note":"a","net":1,"tax":2}""", null),
        UpgradeWaitingAsync<Phase[], PhaseWithHeld[]>("unmoved", """[0,"Paid"]""", null));

    [LongFact]
    public async Task PushedEvent_OfAnAbstractType_KeepsItsDerivedType()
    {
        var stream = await cluster.Streams.From(new PushedEvents<Gesture>()).Select(gesture => ((Swipe)gesture).Length + gesture.Fingers)
            .ToView("gestures").StartAsync("gestures", Ended);

        await stream.PushAsync<Gesture>([new Swipe(30) { Fingers = 2 }], null, Ended);

        await cluster.ShowsAsync("gestures", 32);
        await stream.StopAsync(Ended);
    }

    [LongFact]
    public async Task DerivedRecord_AsAStateOrAnEvent_IsRefusedByName()
    {
        const string Refusal = "Ring<int>: it is declared as its base type Outline";
        var events = cluster.Streams.From(new PushedEvents<Outline>());
        EventStream<int>[] pipelines =
        [
            events.KeyBy(_ => 0).Process<Box<Outline>, int>((_, key) => key.State = new(new Ring<int>(1, 2))),
            events.Select(_ => (Outline)new Ring<int>(1, 2)).KeyBy(_ => 0).Process<int, int>((_, key) => key.Emit(1)),
        ];
        foreach (var (number, pipeline) in pipelines.Index())
        {
            var stream = await pipeline.ToView($"derived{number}").StartAsync($"derived{number}", Ended);
            var pushed = await Assert.ThrowsAsync<ArgumentException>(() => stream.PushAsync<Outline>([new Ring<int>(1, 2)], null, Ended));
            await stream.PushAsync([new Outline(1)], null, Ended);

            Assert.Contains(Refusal, pushed.Message, StringComparison.Ordinal);
            await ReportsAsync(stream, Refusal);
            await stream.StopAsync(Ended);
        }
    }

    [LongFact]
    public async Task Set_WithElementsOfAnEarlierBuild_AddsAndRemovesThemByName()
    {
        var (old, next) = (cluster.Client.Registers.Set<Phase>("phases"), cluster.Client.Registers.Set<PhaseWithHeld>("phases"));
        await old.AddAsync(Phase.Paid, Ended);
        await old.AddAsync(Phase.Shipped, Ended);
        await HasAsync(PhaseWithHeld.Paid, PhaseWithHeld.Shipped);

        await next.AddAsync(PhaseWithHeld.Held, Ended);
        await HasAsync(PhaseWithHeld.Held, PhaseWithHeld.Paid, PhaseWithHeld.Shipped);
        await next.RemoveAsync(PhaseWithHeld.Paid, Ended);
        await HasAsync(PhaseWithHeld.Held, PhaseWithHeld.Shipped);

        async Task HasAsync(params PhaseWithHeld[] elements) => await Task.WhenAll(cluster.Silos.Select(silo => Eventually.GivesAsync(
            () => silo.Services.GetRequiredService<ClusterClient>().Registers.Set<PhaseWithHeld>("phases").ReadAsync(Ended).AsTask(),
            set => set.SetEquals(elements))));
    }

    private static async Task ReportsAsync(StreamJob stream, string words) => await Eventually.GivesAsync(
        () => stream.GetStatusAsync(Ended), status => status.Problem?.Contains(words, StringComparison.Ordinal) == true);

    private StreamOutputs Phases<T>(string view) =>
        cluster.Streams.From(new PushedEvents<T>()).GroupBy(phase => phase).Select(group => $"{group.Key} {group.Count()}").ToView(view);

    /// <summary>Upgrades with one event pending. The new build must always accept the same JSON in a new push.</summary>
    private async Task UpgradeWaitingAsync<TOld, TNew>(string name, string json, string? refusal)
    {
        var old = cluster.Streams.From(new PushedEvents<TOld>()).Select(_ => "old").ToView(name);
        var next = cluster.Streams.From(new PushedEvents<TNew>()).Select(_ => "new").ToView(name);
        JsonElement[] events = [JsonSerializer.Deserialize<JsonElement>(json)];
        var stream = await old.StartAsync(name, Ended);
        await stream.StopAsync(Ended);
        await stream.PushAsync(events, null, Ended);

        await next.StartAsync(name, Ended);
        if (refusal is not null)
        {
            await ReportsAsync(stream, refusal);
            await old.StartAsync(name, Ended);
            await cluster.ShowsAsync(name, "old");
            await next.StartAsync(name, Ended);
        }

        await stream.PushAsync(events, null, Ended);
        await cluster.ShowsAsync(name, "new", refusal is null ? "new" : "old");
        await stream.StopAsync(Ended);
    }

    private async Task UpgradeEventAsync<TOld, TNew>(TypeChange change, string name)
    {
        var old = cluster.Streams.From(new PushedEvents<TOld>()).Select(item => $"{item}").ToView(name);
        var stream = await old.StartAsync(name, Ended);
        await stream.StopAsync(Ended);
        await stream.PushAsync([(TOld)change.Old], null, Ended);

        await cluster.Streams.From(new PushedEvents<TNew>()).Select(item => $"{item}").ToView(name).StartAsync(name, Ended);
        if (change.Carried is null)
        {
            await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.HeldAt is not null);
            await old.StartAsync(name, Ended);
        }

        await cluster.ShowsAsync(name, $"{change.Carried ?? change.Old}");
        await stream.StopAsync(Ended);
    }

    /// <summary>Upgrades with one row in the view and one pushed event pending.</summary>
    private async Task UpgradeViewAsync<TOld, TNew>(TypeChange change, string name)
    {
        var stream = await cluster.Streams.From(new PushedEvents<TOld>()).ToView(name).StartAsync(name, Ended);
        await stream.PushAsync([(TOld)change.Old], null, Ended);
        await Eventually.GivesAsync(() => stream.GetStatusAsync(Ended), status => status.Events == 1);
        await stream.StopAsync(Ended);
        await stream.PushAsync([(TOld)change.Old], null, Ended);

        var error = await Record.ExceptionAsync(() => cluster.Streams.From(new PushedEvents<TNew>()).ToView(name).StartAsync(name, Ended));

        change.Verify(change.Carried, error?.Message);
        if (error is null)
        {
            var rows = await Eventually.GivesAsync(() => cluster.Streams.ReadViewAsync<TNew>(name, Ended), found => found.Count == 2);
            Assert.All(rows, row => change.Verify(row, null));
            await stream.StopAsync(Ended);
        }

        await stream.ForgetAsync(Ended);
    }

    private sealed record PayWithMemo(string? Memo, int Net, int Tax);

    private sealed record PayWithRemark(int Net, int Tax, [property: JsonPropertyName("note")] string? Remark);

    [JsonDerivedType(typeof(Swipe), "swipe")]
    private abstract record Gesture
    {
        public int Fingers { get; init; }
    }

    private sealed record Swipe(int Length) : Gesture;
}
