using Cluster.Benchmarks.Registers.Etcd;
using Google.Protobuf;
using Grpc.Net.Client;

namespace Cluster.Benchmarks.Registers;

/// <summary>
/// Reads and writes etcd keys over gRPC. Reads are linearizable unless marked serializable. Callers are spread over the nodes.
/// </summary>
internal sealed class EtcdKeys : IDisposable
{
    private readonly GrpcChannel[] _channels;
    private readonly KV.KVClient[] _keys;

    public EtcdKeys(IEnumerable<Uri> nodes)
    {
        _channels = [.. nodes.Select(node => GrpcChannel.ForAddress(node))];
        _keys = [.. _channels.Select(channel => new KV.KVClient(channel))];
    }

    public async Task PutAsync(int caller, string name, byte[] value, TimeSpan? timeout = null) =>
        await _keys[caller % _keys.Length].PutAsync(
            new PutRequest { Key = ByteString.CopyFromUtf8(name), Value = ByteString.CopyFrom(value) },
            deadline: DateTime.UtcNow + timeout);

    /// <summary>Puts several keys in one transaction.</summary>
    public async Task PutAsync(int caller, IEnumerable<string> names, byte[] value)
    {
        var puts = names.Select(name => new PutRequest { Key = ByteString.CopyFromUtf8(name), Value = ByteString.CopyFrom(value) });
        var transaction = new TxnRequest { Success = { puts.Select(put => new RequestOp { RequestPut = put }) } };
        await _keys[caller % _keys.Length].TxnAsync(transaction);
    }

    public async Task GetAsync(int caller, string name, bool isSerializable) =>
        await _keys[caller % _keys.Length].RangeAsync(
            new RangeRequest { Key = ByteString.CopyFromUtf8(name), Serializable = isSerializable });

    /// <summary>Reads a counter and adds one if it has not changed. A failed attempt returns the value for the next.</summary>
    public async Task IncrementAsync(string name)
    {
        const int CompareRevision = 2;
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8(name) };
        for (var found = await _keys[0].RangeAsync(read); ;)
        {
            var (revision, count) = found.Kvs is [var one] ? (one.ModRevision, BitConverter.ToInt64(one.Value.Span)) : (0, 0);
            var put = new PutRequest { Key = read.Key, Value = ByteString.CopyFrom(BitConverter.GetBytes(count + 1)) };
            var answer = await _keys[0].TxnAsync(new TxnRequest
            {
                Compare = { new Compare { Target = CompareRevision, Key = read.Key, ModRevision = revision } },
                Success = { new RequestOp { RequestPut = put } },
                Failure = { new RequestOp { RequestRange = read } },
            });
            if (answer.Succeeded)
                return;

            found = answer.Responses[0].ResponseRange;
        }
    }

    public void Dispose()
    {
        foreach (var channel in _channels)
            channel.Dispose();
    }
}
