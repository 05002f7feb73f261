using Cluster.Learning.Onnx;

namespace Cluster.Learning.Training;

public sealed class OnnxFileTests
{
    [Fact]
    public void Attribute_OfManyChunks_IsReadBack()
    {
        int[] numbers = [.. Enumerable.Range(-1, 100_000)];
        var graph = new OnnxGraph();
        graph.Add("Any", [], OnnxAttribute.Of("numbers", numbers.Select(number => (long)number)));

        var file = OnnxFile.Read(graph.ToFile(new Dictionary<string, string> { ["größe"] = "" }));

        Assert.Equal(numbers, file.Attribute("numbers"));
        Assert.Equal("", file.Metadata["größe"]);
    }

    [Theory]
    [InlineData("3A")] // The graph has no length.
    [InlineData("3A 05 12 00")] // It is longer than the file.
    [InlineData("3A 02 12 02 08 01")] // Its field is longer than the graph.
    [InlineData("08 01 3A FF FF FF FF 07 00")] // Its length is the largest integer.
    [InlineData("3A FF FF FF FF 0F 00")] // Its length is negative.
    [InlineData("38 01")] // It is a number.
    [InlineData("3A 00 08 FF FF FF FF FF FF FF FF FF FF 01")] // A number has 11 bytes.
    [InlineData("3A 00 0D 00 00")] // A float has 2 bytes.
    [InlineData("3A 00 0F")] // There is no such wire type.
    [InlineData("3A 00 00 00")] // There is no field 0.
    public void File_ThatIsDamaged_IsRefused(string hex)
    {
        var bytes = Convert.FromHexString(hex.Replace(" ", "", StringComparison.Ordinal));

        Assert.EndsWith("or it is damaged.", Assert.Throws<InvalidDataException>(() => OnnxFile.Read(bytes)).Message);
    }
}
