using System.Runtime.CompilerServices;
using System.Text.Json;
using Cluster.Silo.Files.Records;
using Cluster.Silo.Streams.Inputs.Pushed;
using Cluster.Silo.Streams.Sql.Sources;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Cluster.Streams.Protocol;
using Orleans.Concurrency;

namespace Cluster.Silo.Streams.Hosting;

/// <inheritdoc cref="IStreamAccessGrain"/>
[StatelessWorker(1), Reentrant]
[GrainType("streamaccess")]
internal sealed class StreamAccessGrain(StreamServices services, StreamFinder finder, EventKeeper keeper, ViewReader views)
    : Grain, IStreamAccessGrain
{
    private const int LargestEvent = 1 << 20;

    /// <summary>Kept only as long as the stream's code is, since they hold its types.</summary>
    private static readonly ConditionalWeakTable<IEventNode, Action<byte[]>> Checks = [];

    public Task<bool> PushAsync(string stream, string? input, byte[][] events, CancellationToken cancellationToken) => Task.Run(
        async () =>
        {
            if (await finder.LocateAsync(stream, cancellationToken) is not { Plan: var plan })
                return false;

            var (number, piece) = Find(plan, input);
            var code = await services.CodeOfAsync(plan);
            var check = Checks.GetValue(code.Sources[number], CheckOf);
            foreach (var (i, content) in events.Index())
            {
                try
                {
                    check(content.Length <= LargestEvent
                        ? content
                        : throw new JsonException($"It has more than {LargestEvent >> 20} MiB. Push a reference to what is large."));
                }
                catch (JsonException e)
                {
                    throw new ArgumentException($"Event {i + 1} does not fit the stream {stream}, so no event was accepted. {e.Message}");
                }
            }

            await keeper.PushAsync(plan.InboxOf(piece), EventVersions.Mark(events, piece), cancellationToken);
            return true;
        },
        cancellationToken);

    public Task<ViewRows?> ReadViewAsync(string view, CancellationToken cancellationToken) =>
        Task.Run(() => views.ReadCheckedAsync(view, cancellationToken), cancellationToken);

    private static Action<byte[]> CheckOf(IEventNode node)
    {
        if (node.Source is SqlSource followed)
        {
            var columns = new RecordCheck(followed.Columns);
            return json => columns.Parse(json);
        }

        var record = new JsonRecord(node.EventType, JsonOrigin.Push);
        return json => record.Check(json);
    }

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
