using System.Reflection;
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

        var changed = (Pipeline)new Pipeline(columns, new SVC()).WithSetting("simpleimputer__strategy", "most_frequent");

        Assert.Equal([new SimpleImputer { Strategy = ImputerStrategy.MostFrequent }], ((ColumnTransformer)changed.Steps[0])["a"]);
        Assert.Equal([new SimpleImputer()], columns["a"]);
    }

    [Fact]
    public void Grid_TakesTheSameValuesAsWithSetting()
    {
        var search = new GridSearch(new SVC()) { ["Degree"] = [2, 3.0], ["Gamma"] = ["scale", 1] };

        Assert.StartsWith("Degree cannot be '2.5'", Assert.Throws<ArgumentException>(() => search["Degree"] = [2.5]).Message);
    }

    [Fact]
    public void EverySetting_ButArrays_CanBeGivenAsText() => Assert.Equal(
        ["Init", "StateDict"], Settings().Where(setting => !Values(setting).Any()).Select(setting => setting.Name).Distinct().Order());

    private static IEnumerable<PropertyInfo> Settings() => typeof(PipelineStep).Assembly.GetExportedTypes()
        .Where(step => step.IsSubclassOf(typeof(PipelineStep)) && !step.IsAbstract).Except([typeof(Pipeline), typeof(ColumnTransformer)])
        .SelectMany(step => step.GetProperties()).Where(property => property.CanWrite);

    private static IEnumerable<object?> Values(PropertyInfo setting)
    {
        var type = Nullable.GetUnderlyingType(setting.PropertyType) ?? setting.PropertyType;
        return (type.IsEnum ? Enum.GetNames(type) : ["2", "true", "false", "1,2", "balanced"])
            .Where(text => Record.Exception(() => SettingValue.Convert(setting, text)) is null)
            .Select(text => SettingValue.Convert(setting, text));
    }
}
