using System.Globalization;
using System.Reflection;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Cluster.Data.Pipelines;
using Cluster.Silo.Streams.Hosting;
using Cluster.Silo.Streams.Outputs;
using Cluster.Silo.Streams.Sql.Sinks;
using Cluster.Streams;
using Cluster.Streams.Pipelines;
using Confluent.Kafka;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Data.Kafka;

/// <summary>Produces one message per item. If another instance republishes an epoch, the duplicates have the same IDs.</summary>
/// <remarks>A producer may lack the right to read its topic, so the silo's storage notes that a stream has written there.</remarks>
internal sealed class KafkaSink<T>(KafkaOutput<T> topic, StreamOutput output, KafkaClients clients, StreamServices? services)
    : IStreamSink<T>, IRemembersResults
{
    /// <summary>librdkafka queues 100,000 messages at most.</summary>
    private const int BatchSize = 10_000;

    private const string IdHeader = "cluster-id";

    /// <summary>The overhead, in bytes, that librdkafka counts toward the size limit for a message with one header.</summary>
    private const int Framing = 39;

    private readonly IReadOnlyDictionary<string, string> _settings = clients.SettingsOf(topic.Brokers);
    private readonly JsonSerializerOptions _options = EventJson.Create();
    private readonly PropertyInfo? _key = topic.Key is null ? null
        : typeof(T).GetProperty(topic.Key, BindingFlags.Public | BindingFlags.Instance | BindingFlags.IgnoreCase)
        ?? throw new ClusterException($"{TypeNames.Of(typeof(T))} has no property {topic.Key} for the keys of {topic.Topic}. "
            + $"It has {string.Join(", ", typeof(T).GetProperties().Select(property => property.Name))}.");

    /// <summary>The current epoch's messages by content, so that a retry skips those already delivered.</summary>
    private readonly Dictionary<string, Outgoing> _pending = [];

    /// <summary>The name of the document that notes the stream's writes. It outlasts the stream.</summary>
    private readonly string _note =
        $"{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes($"{topic.Brokers} {topic.Topic}")), 0, 16)}.topic";

    private IProducer<string?, byte[]>? _producer;
    private bool _isNoted;
    private volatile string? _failure;
    private long _published;
    private long _turns;

    public bool ForgetsEpochs => true;

    public async ValueTask<long> LastPublishedAsync(CancellationToken cancellationToken)
    {
        await ConnectAsync(cancellationToken).ConfigureAwait(false);
        return _published;
    }

    public async Task<string?> FindEarlierResultsAsync(CancellationToken cancellationToken) =>
        await services!.Documents(output.Stream, cancellationToken).FindAsync(_note).ConfigureAwait(false) is not null
        && await clients.HasMessagesAsync(topic.Brokers, topic.Topic, cancellationToken).ConfigureAwait(false)
            ? $"The topic {topic.Topic}"
            : null;

    public async ValueTask PublishAsync(long epoch, IReadOnlyList<T> items, CancellationToken cancellationToken)
    {
        if (epoch <= _published)
            return;

        await ConnectAsync(cancellationToken).ConfigureAwait(false);
        var messages = MessagesOf(epoch, items);
        var limit = int.Parse(_settings.GetValueOrDefault("message.max.bytes", "1000000"), CultureInfo.InvariantCulture);
        ThrowIfRefused(messages, message => message.Size > limit
            ? $"it has {message.Size} bytes, and Cluster:Kafka:{topic.Brokers}:message_max_bytes allows {limit}"
            : null);

        if (!_isNoted && messages.Count > 0 && services?.Documents(output.Stream, cancellationToken) is { } documents)
        {
            await documents.WriteAsync(_note, [1]).ConfigureAwait(false);
            _isNoted = true;
        }

        _failure = null;
        for (var due = messages.FindAll(message => message.Turn == 0); due.Count > 0; due = Overtaken(messages))
        {
            foreach (var some in due.Chunk(BatchSize))
                await SendAsync(some, cancellationToken).ConfigureAwait(false);
        }

        ThrowIfRefused(messages, message => message.Refusal);
        _published = epoch;
        _pending.Clear();
    }

    public ValueTask DisposeAsync()
    {
        _producer?.Dispose();
        return default;
    }

    /// <summary>Finds messages that overtook an earlier one with the same key. They are resent so that the newest value is last.</summary>
    private static List<Outgoing> Overtaken(List<Outgoing> messages)
    {
        var (overtaken, newest) = (new List<Outgoing>(), new Dictionary<string, long>());
        foreach (var message in messages.Where(message => message is { Turn: > 0, Key: not null }))
        {
            var isOvertaken = message.Turn < newest.GetValueOrDefault(message.Key!);
            newest[message.Key!] = isOvertaken ? long.MaxValue : message.Turn;
            if (isOvertaken)
                overtaken.Add(message);
        }

        return overtaken;
    }

    private async Task ConnectAsync(CancellationToken cancellationToken)
    {
        if (_producer is null)
        {
            await clients.FindPartitionsAsync(topic.Brokers, topic.Topic, cancellationToken).ConfigureAwait(false);

            // Another partitioner would move the keys of a running stream to other partitions.
            _producer = clients.Producer(_settings, output.Format == 0 ? "consistent_random" : "murmur2_random", cause => _failure = cause);
        }
    }

    /// <summary>A broker rejects a whole batch for one bad message, so rejected batches are bisected to isolate it.</summary>
    private async Task SendAsync(Outgoing[] messages, CancellationToken cancellationToken)
    {
        await Task.WhenAll(messages.Select(message => SendAsync(message, cancellationToken))).ConfigureAwait(false);
        var refused = Array.FindAll(messages, message => message.Refusal is not null);
        foreach (var half in messages.Length > 1 && refused.Length > 0 ? refused.Chunk((refused.Length + 1) / 2) : [])
            await SendAsync(half, cancellationToken).ConfigureAwait(false);
    }

    private async Task SendAsync(Outgoing message, CancellationToken cancellationToken)
    {
        (message.Turn, message.Refusal) = (++_turns, null);
        try
        {
            Headers headers = [new Header(IdHeader, message.Id)];
            var sent = new Message<string?, byte[]> { Key = message.Key, Value = message.Value, Headers = headers };
            await _producer!.ProduceAsync(topic.Topic, sent, cancellationToken).ConfigureAwait(false);
        }
        catch (KafkaException e) when (e.Error.Code is ErrorCode.MsgSizeTooLarge or ErrorCode.RecordListTooLarge or ErrorCode.InvalidRecord
            or ErrorCode.Local_InvalidDifferentRecord)
        {
            (message.Turn, message.Refusal) = (0, $"{e.Message}. Check the topic's max.message.bytes and cleanup.policy");
        }
        catch (KafkaException e)
        {
            message.Turn = 0;
            var cause = _failure is { } failure ? $"{e.Message} ({failure})" : e.Message;
            throw new ClusterException(KafkaClients.Failure(topic.Brokers, topic.Topic, cause), e);
        }
    }

    private void ThrowIfRefused(List<Outgoing> messages, Func<Outgoing, string?> reasonOf)
    {
        var refused = messages.Select(reasonOf).Index().Where(one => one.Item is not null)
            .ToDictionary(one => one.Index, one => $"The topic {topic.Topic} rejects the message: {one.Item}.");
        if (refused.Count > 0)
            throw new BadResultsException(refused);
    }

    /// <summary>
    /// Derives each ID from the message's content, so that it is stable when other items are skipped. A stream that 0.2.0 created
    /// keeps numbering each epoch's messages, because consumers have seen those IDs.
    /// </summary>
    private List<Outgoing> MessagesOf(long epoch, IReadOnlyList<T> items)
    {
        var (messages, counts) = (new List<Outgoing>(items.Count), new Dictionary<string, int>());
        foreach (var item in items)
        {
            var key = _key?.GetValue(item) is { } found ? Convert.ToString(found, CultureInfo.InvariantCulture) : null;
            var value = (item as string ?? (item as KeyedText)?.Text) is { } text
                ? Encoding.UTF8.GetBytes(text)
                : JsonSerializer.SerializeToUtf8Bytes(item, _options);
            var hash = Convert.ToHexStringLower(SHA256.HashData([.. Encoding.UTF8.GetBytes($"{key?.Length}:{key}"), .. value]), 0, 12);
            var content = $"{epoch}.{hash}-{counts[hash] = counts.GetValueOrDefault(hash) + 1}";
            var id = $"{output.Life:N}.{output.Number}.{(output.Format == 0 ? $"{epoch}.{messages.Count}" : content)}";
            _pending.TryAdd(content, new Outgoing(key, value, Encoding.UTF8.GetBytes(id)));
            messages.Add(_pending[content]);
        }

        return messages;
    }

    private sealed record Outgoing(string? Key, byte[] Value, byte[] Id)
    {
        public int Size => Encoding.UTF8.GetByteCount(Key ?? "") + Value.Length + IdHeader.Length + Id.Length + Framing;

        /// <summary>The sequence number of the last send, or 0 if the message has not been delivered.</summary>
        public long Turn { get; set; }

        public string? Refusal { get; set; }
    }
}
