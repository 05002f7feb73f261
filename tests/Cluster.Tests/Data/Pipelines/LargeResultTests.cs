using Cluster.Data;
using Cluster.Silo.Stores;
using Microsoft.Extensions.DependencyInjection;

namespace Cluster.Tests.Data;

/// <summary>Tests results that are kept in the main store while the program enumerates them.</summary>
[Collection(nameof(DataCluster))]
public sealed class LargeResultTests(DataCluster cluster) : IDisposable
{
    private const int Items = 700;
    private readonly TemporaryFolder _folder = new();

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    private string PagesFolder => Directory.CreateDirectory(Path.Combine(cluster.StoreFolder, ".tmp", "rows")).FullName;

    private string[] Pages => Directory.GetFiles(PagesFolder, "*", SearchOption.AllDirectories);

    public void Dispose() => _folder.Dispose();

    [LongFact]
    public async Task Result_TooLargeForAList_ArrivesInOrder_AndLeavesNoPages()
    {
        var texts = Texts();

        var error = await Assert.ThrowsAsync<JobFailedException>(() => texts.ToListAsync(Token));

        Assert.Contains("ToAsyncEnumerable", error.Message, StringComparison.Ordinal);
        Assert.Equal(Enumerable.Range(0, Items).Reverse().Select(Noise), await texts.ToAsyncEnumerable(Token).ToListAsync(Token));
        Assert.Empty(Pages);

        var abandoned = Path.Combine(PagesFolder, "abandoned");
        await File.WriteAllTextAsync(abandoned, "", Token);
        File.SetLastWriteTimeUtc(abandoned, DateTime.UtcNow.AddDays(-2));
        await cluster.Silos.Silos[0].ServiceProvider.GetRequiredService<TemporaryFiles>().SweepAsync(Token);
        Assert.Empty(Pages);
    }

    [Theory]
    [InlineData("")]
    [InlineData("b\na\n")]
    public async Task Result_OfLessThanAPage_Arrives(string text)
    {
        var path = _folder.Write("_lines.txt", text);

        Assert.Equal(File.ReadLines(path), await cluster.Data.ReadText(path).ToAsyncEnumerable(Token).ToListAsync(Token));
    }

    [LongestFact]
    public async Task Enumeration_ThatEndsEarly_DeletesOnlyItsOwnPages()
    {
        await using var other = Texts().ToAsyncEnumerable(Token).GetAsyncEnumerator(Token);
        await other.MoveNextAsync();
        var others = Pages;

        Assert.Equal(Noise(Items - 1), await Texts().ToAsyncEnumerable(Token).FirstAsync(Token));

        Assert.NotEmpty(others);
        Assert.Equal(others.Order(), Pages.Order());
    }

    [LongestFact]
    public async Task Enumeration_WhosePagesAreGone_Throws()
    {
        var error = await Assert.ThrowsAsync<ClusterException>(async () =>
        {
            await foreach (var _ in Texts().ToAsyncEnumerable(Token))
                Array.ForEach(Pages, File.Delete);
        });

        Assert.Contains("of the result is gone", error.Message, StringComparison.Ordinal);
    }

    private static string Noise(int seed)
    {
        var bytes = new byte[7000];
        new Random(seed).NextBytes(bytes);
        return Convert.ToBase64String(bytes);
    }

    private Dataset<string> Texts() => cluster.Data.ReadText(_folder.Write("one.txt", "1"))
        .SelectMany(_ => Enumerable.Range(0, Items)).OrderByDescending(seed => seed).Select(Noise);
}
