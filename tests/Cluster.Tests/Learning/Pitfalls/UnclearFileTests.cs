using System.Text;

namespace Cluster.Tests.Learning;

[Collection(nameof(SharedLearningCluster))]
public sealed class UnclearFileTests(SharedLearningCluster shared) : PitfallTest(shared)
{
    // In each of the 20 rows, the last column is three times the second one.
    [LongTheory]
    [InlineData(",0,1,2", "7", "7", "2", "Line 1", "--header")]
    [InlineData("n,x,note,y", "\"a", "5\"", "y", "Line 5", "--quoting off --drop note")]
    [InlineData("n,x,note,y", "pending", "7", "y", "'pending' in line 5", "--drop note")]
    [InlineData("n,x,note,y", "#REF!", "7", "y", "'#REF!' in line 5", "--drop note")]
    [InlineData("n,x,note,y", "Möhre", "7", "y", "--encoding", "--encoding latin1 --drop note")]
    public async Task File_IsRefused_UntilTheUserSaysWhatItMeans(
        string header, string fourth, string ninth, string target, string cause, string remedy)
    {
        var rows = Enumerable.Range(0, 20).Select(i => (X: i * 7 % 20, Note: i == 3 ? fourth : i == 8 ? ninth : $"{i * i % 23}"))
            .Select((row, i) => $"{i},{row.X}.5,{row.Note},{(3 * row.X) + 1}.5");
        var file = Path.Combine(Folder, "unclear.csv");
        await File.WriteAllLinesAsync(file, [header, .. rows], Encoding.Latin1, Token);

        var refused = await RunAsync("fit", file, "--target", target, "--model", "linear");
        var fitted = await FitAsync(file, $"--target {target} --model linear {remedy}");

        Assert.Contains(cause, refused.Error);
        Assert.Contains(remedy.Split(' ')[0].TrimStart('-'), refused.Error);
        Assert.Equal(1, fitted.GetProperty("score").GetDouble(), 6);
    }

    [LongFact]
    public async Task Target_WithAWordAmongNumbers_IsRefused()
    {
        var file = Write(Enumerable.Range(0, 30).Select(i => i == 5 ? "5,pending" : $"{i},{i}.5").Prepend("x,y"));

        Assert.Contains("'pending' in line 7", (await RunAsync("fit", file, "--target", "y")).Error);
    }
}
