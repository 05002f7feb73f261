using System.Diagnostics.Metrics;
using Cluster.Tests.Hosting;
using Cluster.Tests.Security;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Cluster.Tests.Sagas;

/// <summary>Tests what an operator sees of messages that no handler accepts.</summary>
public sealed class UndeliveredMessageTests : IAsyncDisposable
{
    private const string Limit = "0.2 s (Cluster:Sagas:HandlerTimeout)";

    private readonly EmbeddedCluster _cluster = new();
    private readonly CollectedLog _log = new();
    private readonly string _id = Guid.NewGuid().ToString("N");

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();

    [LongestFact]
    public async Task Messages_WithoutAHandlerOrOverItsLimit_AreLoggedAndCounted_UntilOneAcceptsThem()
    {
        var isOpen = new TaskCompletionSource();
        Script.Of(_id).On("letter late", (_, token) => isOpen.Task.WaitAsync(token))
            .On("letter last/run/letter", (_, token) => isOpen.Task.WaitAsync(token));
        var silo = await _cluster.StartSiloAsync(
            "silo-1",
            builder => builder.AddSaga<ScriptedSaga>().AddOutboxHandler<Letter, LetterBox>()
                .ConfigureLogging(logging => logging.AddProvider(_log)),
            new() { ["Cluster:Sagas:HandlerTimeout"] = "00:00:00.2", ["Cluster:Registers:Timeout"] = "00:01:00" });
        var client = silo.Services.GetRequiredService<ClusterClient>();
        var saga = await client.Sagas.StartAsync("scripted", _id, new Play { Script = _id }, Token);
        await client.Transactions.RunAsync(
            tx =>
            {
                tx.Send(new Telegram(_id));
                tx.Send(new Letter { Script = _id }, "k/late");
                return Task.CompletedTask;
            },
            cancellationToken: Token);

        await LoggedTwiceAsync($"No silo has a handler for messages of type {typeof(Telegram)}");
        await LoggedTwiceAsync("k/late", typeof(Letter).ToString(), Limit);
        var stuck = await Eventually.GivesAsync(() => saga.GetStatusAsync(Token), status => status.NeedsAttention);
        Assert.Contains(Limit, stuck.Problem, StringComparison.Ordinal);
        Assert.Equal(3, Failing());

        isOpen.SetResult();
        await _cluster.StartSiloAsync("silo-2", builder => builder.AddOutboxHandler<Telegram, TelegramDesk>());
        await Eventually.TrueAsync(() => Failing() == 0, "all messages are accepted");
        Assert.Contains(nameof(TelegramDesk), Script.Of(_id).Events);

        long? Failing()
        {
            long? count = null;
            using var listener = new MeterListener();
            listener.InstrumentPublished = (instrument, _) =>
            {
                if (instrument.Name == "cluster.outbox.failing" && instrument.Meter.Scope == silo.Services.GetService<IMeterFactory>())
                    listener.EnableMeasurementEvents(instrument);
            };
            listener.SetMeasurementEventCallback<long>((_, value, _, _) => count = value);
            listener.Start();
            listener.RecordObservableInstruments();
            return count;
        }
    }

    private Task LoggedTwiceAsync(params string[] parts) => Eventually.TrueAsync(
        () => _log.Lines.Count(line => parts.All(part => line.Contains(part, StringComparison.Ordinal))) > 1, $"the log says: {parts[0]}");
}
