using System.Text.Json;
using Confluent.Kafka;

namespace Cluster.Data.Kafka;

/// <summary>Checks that a partition still has the log that a position is in. A new or truncated log uses the same offsets again.</summary>
/// <param name="origin">The <see cref="Origin"/> that was stored with the position, if any.</param>
/// <param name="asked">A request for the topic's ID that was made for this reader.</param>
/// <param name="askAgain">Returns a recent request for the ID.</param>
internal sealed class KafkaLog(string? origin, Task<string?> asked, Func<Task<string?>> askAgain)
{
    private Mark _mark = origin is null ? default : JsonSerializer.Deserialize<Mark>(origin);
    private Task<string?> _asked = asked;
    private bool _hasAnswer;
    private bool _hasAccepted;
    private bool _hasOldLeader;
    private long _distance;

    public string Origin => JsonSerializer.Serialize(_mark);

    /// <summary>The topic's ID if it was recreated, or null.</summary>
    public string? NewId { get; private set; }

    /// <summary>Returns whether the reader may go on. It waits for the first answer, and is checked by later ones as they come.</summary>
    /// <exception cref="ClusterException">The brokers have not confirmed a stored position.</exception>
    public async ValueTask<bool> CheckIdAsync()
    {
        if (_asked.IsCompleted)
        {
            var isRequired = !_hasAnswer && _mark.TopicId is not null;
            if ((isRequired || _asked.IsCompletedSuccessfully) && await _asked.ConfigureAwait(false) is { } id)
            {
                _mark = _mark with { TopicId = _mark.TopicId ?? id };
                NewId = id == _mark.TopicId ? null : id;
            }

            (_asked, _hasAnswer) = (askAgain(), true);
        }

        return _hasAnswer && NewId is null;
    }

    /// <summary>Forgets the old topic.</summary>
    public void AcceptNewId() => (_mark, NewId) = (new(NewId, null), null);

    /// <summary>
    /// Returns whether a message is the next to read. A log is only truncated for a new leader, so if the first message is a new leader's,
    /// the consumer goes back to where that leader began. The accepted message is then before <paramref name="next"/> if it has replaced
    /// another. librdkafka makes this check only while it runs, because its .NET client drops the leader epoch of a seek.
    /// </summary>
    public bool TryAccept(IConsumer<Ignore, byte[]> consumer, ConsumeResult<Ignore, byte[]> message, long next)
    {
        if (!_hasAccepted && _mark is { TopicId: not null, LeaderEpoch: { } epoch })
        {
            _hasOldLeader |= message.LeaderEpoch <= epoch;
            if (message.LeaderEpoch <= epoch && message.Offset.Value < next)
                return false;

            var first = Math.Max(0, consumer.GetWatermarkOffsets(message.TopicPartition).Low.Value);
            if (!_hasOldLeader && next - _distance > first)
            {
                _distance = (4 * _distance) + 1;
                consumer.Seek(new(message.TopicPartition, Math.Max(first, next - _distance)));
                return false;
            }
        }

        (_mark, _hasAccepted) = (_mark with { LeaderEpoch = message.LeaderEpoch }, true);
        return true;
    }

    /// <summary>The topic's ID, and the epoch of the leader that wrote the last message that was read.</summary>
    private readonly record struct Mark(string? TopicId, int? LeaderEpoch);
}
