using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

/// <summary>Silos of 0.1.0 store the same rows under four class names, and may run beside new silos.</summary>
public sealed class StoredDocumentTests : IDisposable
{
    private const string Content = """{"Epoch":7,"At":"2026-01-02T03:04:05+01:00","Name":"grüße \"a\""}""";

    private readonly IHost _host = new HostBuilder().UseOrleans(silo => silo.UseLocalhostClustering()).Build();

    [Theory]
    [InlineData("Cluster.Silo.Locks.StoredRecord")]
    [InlineData("Cluster.Silo.Locks.StoredLockShard")]
    [InlineData("Cluster.Silo.Data.Jobs.StoredDocument")]
    [InlineData("Cluster.Silo.Registers.Configuration.StoredRegisterMap")]
    public void Deserialize_JsonThatNamesAReleasedClass_GivesItsContent(string name)
    {
        var stored = $$"""{"$id":"1","$type":"{{name}}, Cluster.Silo","Json":{{System.Text.Json.JsonSerializer.Serialize(Content)}}}""";

        Assert.Equal(Content, Format("json").Deserialize<StoredDocument>(new BinaryData(stored))!.Json);
    }

    [Theory]
    [InlineData("json", Content)]
    [InlineData("json", null)]
    [InlineData("binary", Content)]
    [InlineData("binary", null)]
    public void Rows_AreReadByAReleasedClass_AndTheOtherWayRound(string format, string? content)
    {
        var serializer = Format(format);

        Assert.Equal(content, serializer.Deserialize<ReleasedRow>(serializer.Serialize(new StoredDocument { Json = content }))!.Json);
        Assert.Equal(content, serializer.Deserialize<StoredDocument>(serializer.Serialize(new ReleasedRow { Json = content }))!.Json);
    }

    public void Dispose() => _host.Dispose();

    private IGrainStorageSerializer Format(string format) => format == "json"
        ? new JsonGrainStorageSerializer(_host.Services.GetRequiredService<OrleansJsonSerializer>())
        : new OrleansGrainStorageSerializer(_host.Services.GetRequiredService<Serializer>());

    /// <summary>The shape of all four classes.</summary>
    [GenerateSerializer, Alias("Cluster.Tests.ReleasedRow")]
    internal sealed class ReleasedRow
    {
        [Id(0)]
        public string? Json { get; set; }
    }
}
