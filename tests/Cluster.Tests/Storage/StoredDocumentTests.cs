using Cluster.Silo.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;
using Orleans.Storage;

namespace Cluster.Tests.Storage;

/// <summary>A grain storage provider that writes JSON has recorded the names that our classes and assemblies had then.</summary>
public sealed class StoredDocumentTests : IDisposable
{
    private const string Content = """{"Epoch":7,"At":"2026-01-02T03:04:05+01:00","Name":"grüße \"a\""}""";

    private readonly IHost _host = new HostBuilder().UseOrleans(silo => silo.UseLocalhostClustering()).Build();

    private JsonGrainStorageSerializer Json => new(_host.Services.GetRequiredService<OrleansJsonSerializer>());

    [Theory]
    [InlineData("Cluster.Silo.Locks.StoredRecord")]
    [InlineData("Cluster.Silo.Locks.StoredLockShard")]
    [InlineData("Cluster.Silo.Data.Jobs.StoredDocument")]
    [InlineData("Cluster.Silo.Registers.Configuration.StoredRegisterMap")]
    public void Deserialize_JsonThatNamesAReleasedClass_GivesItsContent(string name)
    {
        var stored = $$"""{"$id":"1","$type":"{{name}}, Cluster.Silo","Json":{{System.Text.Json.JsonSerializer.Serialize(Content)}}}""";

        Assert.Equal(Content, Json.Deserialize<StoredDocument>(new BinaryData(stored))!.Json);
    }

    [Fact]
    public void Deserialize_JsonThatNamesTheAssemblyOfTheWholeSilo_GivesItsBytes()
    {
        Assert.Equal([1, 2, 3], Read<Silo.Streams.Hosting.StoredContent>("Cluster.Silo.Streams.Hosting.StoredContent", "Content").Content);
        Assert.Equal([1, 2, 3], Read<Silo.Data.Uploads.StoredPiece>("Cluster.Silo.Data.Uploads.StoredPiece", "Content").Content);
        Assert.Equal([1, 2, 3], Read<global::Cluster.Learning.Serving.StoredPiece>("Cluster.Learning.Serving.StoredPiece", "Bytes").Bytes);
    }

    public void Dispose() => _host.Dispose();

    private T Read<T>(string name, string member) => Json.Deserialize<T>(new BinaryData($$$"""
        {"$id":"1","$type":"{{{name}}}, Cluster.Silo","{{{member}}}":{"$type":"System.Byte[], System.Private.CoreLib","$value":"AQID"}}
        """))!;
}
