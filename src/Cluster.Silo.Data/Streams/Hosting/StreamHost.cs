using Cluster.Messaging.Hosting;
using Cluster.Silo.Compute;
using Cluster.Streams.Protocol;
using Microsoft.Extensions.Logging;

namespace Cluster.Silo.Streams.Hosting;

/// <inheritdoc cref="IStreamHost"/>
internal sealed class StreamHost(
    GrainId id, Orleans.Runtime.Silo silo, ILoggerFactory loggers, HostedStreams local, CodeWorkers workers, TimeProvider time,
    Links? links = null) : GrainService(id, silo, loggers), IStreamHost
{
    private readonly IsolatedWork<HostedStreams> _streams = new(workers, local, time);

    public override Task Start()
    {
        var own = this.AsReference<IStreamHost>();
        links?.Handle<StreamDelivery, Dictionary<int, long>>(
            LinkKind.StreamMessages, (link, sent) => link.IsFromProgram ? null : own.DeliverAsync(sent.Stream, sent.Messages));
        return base.Start();
    }

    public override async Task Stop()
    {
        await local.DropAllAsync();
        await base.Stop();
    }

    public Task<HostAnswer> OpenAsync(StreamPlan plan, StreamShare share) => _streams.OpenAsync(
        plan.Name, StreamCodeCalls.WorkOf(plan), share.Run, host => host.OpenAsync(plan, share),
        blame => new HostAnswer(true, new ShareAnswer(false, blame)));

    public Task<HostAnswer> EndAsync(string stream, EpochEnd end) =>
        _streams.CallAsync(stream, host => host.EndAsync(stream, end), new HostAnswer(true));

    public Task<Dictionary<int, long>> DeliverAsync(string stream, IReadOnlyList<StreamMessage> messages) =>
        _streams.CallAsync(stream, host => host.DeliverAsync(stream, messages), []);

    public Task<LinkOffer?> OfferAsync() => Task.FromResult(links?.Offer);

    public Task<ViewRows?> ReadViewAsync(string stream, int view, long run, long epoch) =>
        _streams.CallAsync(stream, host => host.ReadViewAsync(stream, view, run, epoch), null);

    public Task<bool> HasLostAsync(string stream) => Task.FromResult(_streams.IsLost(stream));

    public Task CloseAsync(string stream, long run) => Task.WhenAll(local.CloseAsync(stream, run), _streams.CloseAsync(stream, run));
}
