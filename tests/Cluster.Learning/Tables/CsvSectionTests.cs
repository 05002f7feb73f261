using System.Text;
using Cluster.Formats;

namespace Cluster.Learning.Training;

public sealed class CsvSectionTests
{
    private static readonly CsvDialect Dialect = new((byte)',', false, ["a", "b"]);
    private static readonly CsvStart Start = new(4, 2);
    private static readonly string[] Plain = ["1,2\n", "10,200\r\n", "\"x,y\",3\n", "\n5,6\n", "Total,5\n7,8\n", "5\" nail,2\n"];
    private static readonly string[] Odd = ["\"a\n1,2\n3,4\n5\",6\n", "1,\"\n\"\n", "1,2\r", "7\n", "1,2,3\n", "\"open,1\n", "Total,9\n"];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Sections_GiveTheRowsAndErrorsOfOneReader(bool hasOddRows)
    {
        var random = new MersenneTwister(1);
        for (var run = 0; run < 300; run++)
        {
            var rows = Enumerable.Range(0, 30).Select(_ => hasOddRows && random.NextBelow(15) == 0 ? Odd : Plain);
            var text = Encoding.UTF8.GetBytes("a,b\n" + string.Concat(rows.Select(kinds => kinds[random.NextBelow(kinds.Length)])));
            var bytes = 4 + random.NextBelow(12);

            var joined = CsvSection.Join(Start, Enumerable.Range(0, CsvSection.Count(text.Length, bytes))
                .Select(number => CsvSection.Guess(at => new MemoryStream(text) { Position = at }, Dialect, Start, number, bytes, Token)));

            Assert.Equal(Finish(text, new CsvSection([], Start)), Finish(text, joined));
            Assert.True(hasOddRows || joined.Next is null);
        }
    }

    // The offset and line of each row; or the error.
    private static List<string> Finish(byte[] text, CsvSection known)
    {
        List<string> found = [];
        try
        {
            if (known.Next is { } rest)
            {
                var rows = new MemoryStream(text) { Position = rest.Offset };
                known.Parts.AddRange(CsvPart.Cut(rows, "t", Dialect, rest, long.MaxValue, 9, found, Token).Parts);
            }
        }
        catch (TableException e)
        {
            return [e.Message];
        }

        foreach (var part in known.Parts)
        {
            var reader = new CsvTokenizer(new MemoryStream(text) { Position = part.Offset }, Dialect.Separator, part.Line);
            for (var row = 0; row < part.Rows && reader.Read(); row++)
                found.Add($"{part.Offset + reader.Start} {reader.Line}");
        }
        return found;
    }
}
