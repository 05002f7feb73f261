using Cluster.Sagas;

namespace Cluster.Bank;

/// <summary>Stores each notice on its board by key, and counts its deliveries.</summary>
internal sealed class NoticeBoard(ClusterClient cluster) : IOutboxHandler<Notice>
{
    public async Task HandleAsync(Notice message, string key, CancellationToken cancellationToken) =>
        await cluster.Registers.Get<SortedDictionary<string, int>>(Notice.NameOf(message.Board)).UpdateAsync(
            pinned => new SortedDictionary<string, int>(pinned.Value ?? [], StringComparer.Ordinal)
            {
                [key] = (pinned.Value ?? []).GetValueOrDefault(key) + 1,
            },
            cancellationToken);
}
