using System.Diagnostics;
using System.Net;
using System.Reflection;
using System.Runtime.InteropServices;
using System.Text;
using Cluster.Data.Kafka;
using Confluent.Kafka;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging.Abstractions;
using ErrorCode = Confluent.Kafka.ErrorCode;

namespace Cluster.Tests.Streams;

/// <summary>librdkafka's mock broker, which lives in a client and listens on loopback.</summary>
internal sealed class MockKafka : IDisposable
{
    public const short Produce = 0;
    public const short FindCoordinator = 10;
    private const string Library = "librdkafka";
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(1);
    private readonly IProducer<Null, string?> _host =
        new ProducerBuilder<Null, string?>([new("test.mock.num.brokers", "1")]).SetLogHandler((_, _) => { }).Build();

    private readonly nint _cluster;

    // The package has several builds of the library, and the client has chosen one.
    static MockKafka() => NativeLibrary.SetDllImportResolver(
        typeof(MockKafka).Assembly, (name, _, _) => name != Library ? 0 : NativeLibrary.Load(
            Process.GetCurrentProcess().Modules.Cast<ProcessModule>().First(module => module.ModuleName.Contains(Library)).FileName));

    public MockKafka(params (string Name, int Partitions)[] topics)
    {
        var native = typeof(Handle).GetProperty("LibrdkafkaHandle", BindingFlags.Instance | BindingFlags.NonPublic)!;
        _cluster = ClusterOf((SafeHandle)native.GetValue(_host.Handle)!);
        SetController(_cluster, 1);
        Assert.All(topics, topic => Assert.Equal(0, CreateTopic(_cluster, Encoding.UTF8.GetBytes($"{topic.Name}\0"), topic.Partitions, 1)));
        Address = Describe().Brokers.Select(one => $"{one.Host}:{one.Port}").Single();
    }

    public string Address { get; private set; }

    /// <summary>Creates clients whose <c>kafka</c> connection string points to this broker.</summary>
    public KafkaClients Clients(params (string Key, string Value)[] settings) => new(
        new ConfigurationBuilder()
            .AddInMemoryCollection([new("ConnectionStrings:kafka", Address), .. settings.Select(Setting)])
            .Build(),
        NullLogger<KafkaClients>.Instance);

    public Metadata Describe()
    {
        using var admin = new DependentAdminClientBuilder(_host.Handle).Build();
        return admin.GetMetadata(Limit);
    }

    public Task ProduceAsync(string topic, int partition, string? value) =>
        _host.ProduceAsync(new TopicPartition(topic, partition), new() { Value = value });

    /// <summary>Uses a new producer, which knows nothing of earlier topics and leaders.</summary>
    public async Task ProduceAllAsync(string topic, int partition, params string[] values)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = Address }).Build();
        foreach (var value in values)
            await producer.ProduceAsync(new TopicPartition(topic, partition), new() { Value = value });
    }

    /// <summary>All messages of a topic.</summary>
    public List<ConsumeResult<string, string>> Read(string topic)
    {
        var config = new ConsumerConfig { BootstrapServers = Address, GroupId = "test", EnablePartitionEof = true, FetchWaitMaxMs = 10 };
        using var consumer = new ConsumerBuilder<string, string>(config).Build();
        var partitions = Describe().Topics.Single(one => one.Topic == topic).Partitions;
        consumer.Assign(partitions.Select(one => new TopicPartitionOffset(topic, one.PartitionId, Offset.Beginning)));
        var read = new List<ConsumeResult<string, string>>();
        while (read.Count(one => one.IsPartitionEOF) < partitions.Count)
            read.Add(consumer.Consume(Limit));

        return read.FindAll(one => !one.IsPartitionEOF);
    }

    /// <summary>Sends clients that are created from now on through a relay, which the test can stop.</summary>
    /// <remarks>
    /// Do not use <c>rd_kafka_mock_broker_set_down</c>. It binds the port again, and aborts the test process if that fails. It does fail
    /// while another thread starts a process, because the child holds the old listener until it calls exec.
    /// </remarks>
    public TcpRelay UseRelay()
    {
        var relay = new TcpRelay(IPEndPoint.Parse(Address));
        Advertise(_cluster, 1, Encoding.UTF8.GetBytes($"{relay.EndPoint.Address}\0"), relay.EndPoint.Port);
        Address = relay.EndPoint.ToString();
        return relay;
    }

    public void Recreate(string topic, int partitions)
    {
        Assert.Equal(0, DeleteTopic(_cluster, Encoding.UTF8.GetBytes($"{topic}\0")));
        Assert.Equal(0, CreateTopic(_cluster, Encoding.UTF8.GetBytes($"{topic}\0"), partitions, 1));
    }

    /// <summary>Begins a new leader epoch.</summary>
    public void ElectLeader(string topic, int partition) =>
        Assert.Equal(0, SetLeader(_cluster, Encoding.UTF8.GetBytes($"{topic}\0"), partition, 1));

    /// <summary>Delays all responses.</summary>
    public void Delay(TimeSpan delay) => Assert.Equal(0, SetRoundTrip(_cluster, 1, (int)delay.TotalMilliseconds));

    /// <summary>Answers the next requests of a kind with these codes.</summary>
    public void Answer(short request, params ErrorCode[] codes) => PushErrors(_cluster, request, codes.Length, codes);

    public void Dispose() => _host.Dispose();

    private static KeyValuePair<string, string?> Setting((string Key, string Value) one) =>
        new($"Cluster:Kafka:kafka:{one.Key}", one.Value);

    [DllImport(Library, EntryPoint = "rd_kafka_handle_mock_cluster")]
    private static extern nint ClusterOf(SafeHandle client);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_topic_create")]
    private static extern int CreateTopic(nint cluster, byte[] topic, int partitions, int replicas);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_set_controller_id")]
    private static extern void SetController(nint cluster, int broker);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_topic_delete")]
    private static extern int DeleteTopic(nint cluster, byte[] topic);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_partition_set_leader")]
    private static extern int SetLeader(nint cluster, byte[] topic, int partition, int broker);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_broker_set_host_port")]
    private static extern void Advertise(nint cluster, int broker, byte[] host, int port);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_broker_set_rtt")]
    private static extern int SetRoundTrip(nint cluster, int broker, int milliseconds);

    [DllImport(Library, EntryPoint = "rd_kafka_mock_push_request_errors_array")]
    private static extern void PushErrors(nint cluster, short request, nint count, ErrorCode[] codes);
}
