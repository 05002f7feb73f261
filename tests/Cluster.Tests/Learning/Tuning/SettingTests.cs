using Cluster.Learning;

namespace Cluster.Tests.Learning;

public sealed class SettingTests
{
    [Fact]
    public void Texts_MeanWhatTheyDoInScikitLearn()
    {
        var forest = new RandomForestClassifier { MaxDepth = 3, MaxFeatures = 2 };

        Assert.Equal(forest with { MaxDepth = null }, forest.WithSetting("max_depth", "None"));
        Assert.Equal(forest with { MaxFeatures = 1 }, forest.WithSetting("MaxFeatures", "1"));
        Assert.Equal(forest with { MaxFeatures = 1.0 }, forest.WithSetting("MaxFeatures", "1.00"));
        Assert.Equal(forest with { MaxFeatures = 1.0 }, forest.WithSetting("MaxFeatures", "None"));
        Assert.Equal(forest with { MaxFeatures = null }, forest.WithSetting("MaxFeatures", "sqrt"));
        Assert.Equal("a:b:2,c:0.5", $"{((SVC)new SVC().WithSetting("class_weight", "a:b:2, c:5e-1")).ClassWeight}");
    }

    [Theory]
    [InlineData("C", "0,5")]
    [InlineData("C", "NaN")]
    [InlineData("C", null)]
    [InlineData("Degree", 2.5)]
    [InlineData("Kernel", "7")]
    [InlineData("Kernel", "rbf,poly")]
    [InlineData("Gamma", "auto")]
    [InlineData("ClassWeight", "a:0,5")]
    [InlineData("ClassWeight", "a:1,a:2")]
    public void Value_ThatWouldBeMisread_IsRefused(string name, object? value) =>
        Assert.StartsWith($"{name} cannot be", Assert.Throws<ArgumentException>(() => new SVC().WithSetting(name, value)).Message);

    [Fact]
    public void Setting_ReachesIntoAColumnTransformer_OfACopy()
    {
        var columns = new ColumnTransformer { ["a"] = [new SimpleImputer()] };

        var changed = (Pipeline)new Pipeline(columns, new SVC()).WithSetting("simpleimputer.strategy", "most_frequent");

        Assert.Equal([new SimpleImputer { Strategy = ImputerStrategy.MostFrequent }], ((ColumnTransformer)changed.Steps[0])["a"]);
        Assert.Equal([new SimpleImputer()], columns["a"]);
    }

    [Fact]
    public void EverySetting_OfEveryStep_CanBeGivenAsText() => Assert.Empty(
        from step in typeof(PipelineStep).Assembly.GetExportedTypes()
        where step.IsSubclassOf(typeof(PipelineStep)) && step != typeof(Pipeline) && step != typeof(ColumnTransformer)
        from property in step.GetProperties()
        let type = Nullable.GetUnderlyingType(property.PropertyType) ?? property.PropertyType
        let texts = type.IsEnum ? Enum.GetNames(type) : ["2", "true", "1,2", "balanced"]
        where property.CanWrite && texts.All(text => Record.Exception(() => SettingValue.Convert(property, text)) is not null)
        select $"{step.Name}.{property.Name}");
}
