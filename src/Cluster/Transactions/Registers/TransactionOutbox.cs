using Cluster.Registers;
using Cluster.Registers.Protocol;
using Cluster.Registers.Typing;

namespace Cluster.Transactions.Registers;

/// <summary>
/// The messages to send when a transaction commits. The transaction writes them to one of a fixed set of shared outbox registers, because a
/// register per transaction would stay on disk forever. Any outbox can be used, so concurrent transactions rarely conflict.
/// </summary>
internal sealed class TransactionOutbox(ClusterRegisters registers)
{
    /// <summary>The maximum total serialized size of one transaction's messages.</summary>
    public const int MaxBytes = 32 << 10;

    private const int Outboxes = 1024;
    private const int Tries = 8;
    private static int _next = Random.Shared.Next(Outboxes);

    private readonly List<OutgoingMessage> _messages = [];

    /// <exception cref="ArgumentException">The transaction's messages get too large, or it has sent one with this key.</exception>
    public void Add(object message, string key)
    {
        if (_messages.Exists(other => other.Key == key))
            throw new ArgumentException($"The transaction has already sent a message with the key '{key}'.", nameof(key));
        var content = TypedValue.Write(registers.Serializer, message);
        var bytes = TypedValue.LengthOf(content) + _messages.Sum(other => TypedValue.LengthOf(other.Content));
        if (bytes > MaxBytes)
        {
            throw new ArgumentException(
                $"The messages of a transaction may have at most {MaxBytes:N0} bytes together when they are serialized; "
                    + $"these would have {bytes:N0}.",
                nameof(message));
        }
        _messages.Add(new OutgoingMessage(key, content));
    }

    /// <summary>Lists the keys of the committed messages that may still be delivered.</summary>
    public static async Task<IEnumerable<string>> ListKeysAsync(ClusterRegisters registers, CancellationToken cancellationToken)
    {
        string[] names = [.. Enumerable.Range(0, Outboxes).Select(outbox => $"{DecisionRegisters.OutboxPrefix}{outbox}")];
        var outboxes = await registers.ReadReservedAsync<OutgoingMessage[]>(names, cancellationToken).ConfigureAwait(false);
        return outboxes.Values.SelectMany(outbox => outbox.Value ?? []).Select(message => message.Key);
    }

    /// <summary>Appends the messages to an outbox that has room, within the transaction.</summary>
    /// <returns>Null on success, or the exception to report if too many messages await delivery.</returns>
    public async Task<Exception?> EnterAsync(RegisterParticipant work, CancellationToken cancellationToken)
    {
        // The size check in Add excludes type shapes, so many small messages may fit only without them.
        var messages = _messages.Sum(message => message.Content.Length) <= MaxBytes
            ? _messages
            : _messages.ConvertAll(message => new OutgoingMessage(message.Key, message.Content[..TypedValue.LengthOf(message.Content)]));
        for (var tries = 0; tries < Tries; tries++)
        {
            var outbox = $"{DecisionRegisters.OutboxPrefix}{(uint)Interlocked.Increment(ref _next) % Outboxes}";
            var waiting = (await work.ReadAsync<OutgoingMessage[]>(outbox, cancellationToken).ConfigureAwait(false)).Value ?? [];
            if (waiting.Concat(messages).Sum(message => message.Content.Length) > MaxBytes)
                continue;
            work.Write(outbox, registers.Bytes<OutgoingMessage[]>([.. waiting, .. messages]), null);
            return null;
        }

        return new ClusterException(
            $"The transaction has messages to send, but {Tries} outboxes are full of undelivered messages: "
            + $"check whether the silos' outbox handlers fail. Nothing was changed.");
    }
}
