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
    private bool _hasMessage;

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
    public void AcceptNewId() => (_mark, NewId) = (new(NewId, 0, null), null);

    /// <summary>
    /// Notes a message and returns true, unless the consumer must read it again. A log is only truncated for a new leader, and librdkafka
    /// checks a stored position against the leader's log only when it seeks.
    /// </summary>
    public bool TryAccept(IConsumer<Ignore, byte[]> consumer, ConsumeResult<Ignore, byte[]> message)
    {
        // With auto.offset.reset, a position beyond the end of a truncated log has led to the beginning.
        var wasReset = _mark.TopicId is not null && message.Offset.Value < _mark.End - 1;
        var mustCheck = !_hasMessage && _mark.LeaderEpoch is not null && (wasReset || _mark.LeaderEpoch != message.LeaderEpoch);
        _hasMessage = true;
        if (mustCheck && consumer.GetWatermarkOffsets(message.TopicPartition).Low.Value < _mark.End)
        {
            consumer.Seek(new(message.TopicPartition, _mark.End, _mark.LeaderEpoch));
            return false;
        }

        _mark = _mark with { End = message.Offset.Value + 1, LeaderEpoch = message.LeaderEpoch };
        return true;
    }

    /// <summary>The topic's ID, the offset after the last message that was read, and the epoch of the leader that wrote it.</summary>
    private readonly record struct Mark(string? TopicId, long End, int? LeaderEpoch);
}
