using Cluster.Silo.Compute;
using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Streams;
using Cluster.Streams.Protocol;
using Orleans.Concurrency;

namespace Cluster.Silo.Streams.Hosting;

/// <inheritdoc cref="IStreamAccessGrain"/>
[StatelessWorker(1), Reentrant]
[GrainType("streamaccess")]
internal sealed class StreamAccessGrain(CodeWorkers workers, StreamFinder finder, EventKeeper keeper, ViewReader views)
    : Grain, IStreamAccessGrain
{
    public Task<bool> PushAsync(string stream, string? input, byte[][] events, CancellationToken cancellationToken) => Task.Run(
        async () =>
        {
            if (await finder.LocateAsync(stream, cancellationToken) is not { Plan: var plan })
                return false;

            var (number, piece) = Find(plan, input);
            await StreamCodeCalls.RunAsync(workers, plan, calls => calls.CheckEventsAsync(plan, number, events), cancellationToken);
            await keeper.PushAsync(plan.InboxOf(piece), EventVersions.Mark(events, piece), cancellationToken);
            return true;
        },
        cancellationToken);

    public Task<ViewRows?> ReadViewAsync(string view, CancellationToken cancellationToken) =>
        Task.Run(() => views.ReadCheckedAsync(view, cancellationToken), cancellationToken);

    private static (int Number, StreamPiece Piece) Find(StreamPlan plan, string? input)
    {
        var inputs = plan.Of(PieceKind.Source).Index().Where(source => source.Item.Name is not null).ToList();
        return inputs.FindAll(source => input is null || source.Item.Name == input) is [var only]
            ? only
            : throw new ArgumentException(inputs.Count == 0
                ? $"The stream {plan.Name} accepts no pushed events. Begin it with From(new PushedEvents<T>()), or follow_pushed."
                : $"Name one of the inputs of the stream {plan.Name}: {string.Join(", ", inputs.Select(source => source.Item.Name))}.");
    }
}
