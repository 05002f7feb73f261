using Cluster.Silo.Storage;

namespace Cluster.Tests.Storage;

public sealed class StorageFormatFileTests : IDisposable
{
    private readonly TemporaryFolder _folder = new();

    private string File => _folder.File(StorageFormatFile.Name);

    public void Dispose() => _folder.Dispose();

    [Fact]
    public async Task Record_ByManySilosAtOnce_RecordsTheFormat()
    {
        await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => Task.Run(() => StorageFormatFile.Record(_folder.Path))));

        Assert.Equal([File], Directory.GetFileSystemEntries(_folder.Path));
        Assert.Equal($"{StorageFormat.Current}\n", await System.IO.File.ReadAllTextAsync(File, TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("99", "has storage format 99, which a later version of Cluster wrote")]
    [InlineData("", "should hold the number of the folder's storage format")]
    [InlineData("two", "holds 'two'")]
    public void Record_OfAFolderThatThisVersionCannotRead_IsRefusedAndChangesNothing(string recorded, string message)
    {
        System.IO.File.WriteAllText(File, recorded);

        var refused = Assert.Throws<ClusterException>(() => StorageFormatFile.Record(_folder.Path));

        Assert.Contains(message, refused.Message, StringComparison.Ordinal);
        Assert.Equal(recorded, System.IO.File.ReadAllText(File));
    }
}
