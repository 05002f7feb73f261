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

    public void Dispose()
    {
        foreach (var channel in _channels)
            channel.Dispose();
    }
}
