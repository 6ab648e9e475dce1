#include "kernel/formats/csv/table_form.h"

#include <catch2/catch.hpp>

using m31::formats::form_of;
using m31::formats::FormSaid;
using m31::formats::TableForm;

namespace {

TableForm form(std::string_view text, char usual = ',', const FormSaid& said = {}) {
  const auto found = form_of(text, true, usual, said);
  REQUIRE(found);
  return found.value_or(TableForm());
}

// Where the row with the names begins.
std::string_view rest(std::string_view text, char usual = ',') { return text.substr(form(text, usual).skipped_bytes); }

}  // namespace

TEST_CASE("a usual table is told nothing about") {
  for (const std::string_view text :
       {"id,name\n1,x\n", "id,name\r\n1,x\r\n", "\"id\",\"name\"\n\"1\",\"x;y\"\n", "name\nx\n", "name\n", "id,name",
        "", ",a,b\n0,1,2\n1,3,4\n", "#,tags\n1,a;b;c\n2,x;y\n", "a,b\n1,\"x\ny\"\n", "year,2023,2024\nRome,1,2\n"}) {
    INFO(text);
    const TableForm found = form(text);
    CHECK(found.separator == ',');
    CHECK(found.skipped_bytes == 0);
    CHECK(found.told.empty());
  }
}

TEST_CASE("the separator is the one that gives each row as many cells") {
  CHECK(form("name;kg\nIda;3\nBo;4\n").separator == ';');
  CHECK(form("name\tkg\nIda\t3\nBo\t4\n").separator == '\t');
  CHECK(form("name|kg\nIda|3\nBo|4\n").separator == '|');
  CHECK(form("name,kg\nIda,3\nBo,4\n", '\t').separator == ',');
  CHECK(form("name;kg\nIda;3,5\nBo;4,25\n").separator == ';');
  CHECK(form("name;kg, net;note\nIda;3,5;x\nBo;4,25;y\n").separator == ';');
  CHECK(form("name;kg\n").separator == ';');
  CHECK(form("name;kg\nIda;3\n").told.empty());
  CHECK(form("name;kg\nIda;3,5\n").told.empty());
  // In the cells of a column they separate nothing.
  CHECK(form("id,tags\n1,a;b\n2,c;d\n").separator == ',');
  CHECK(form("remark\na;b\nc\nd;e;f\n").separator == ',');
  CHECK(form("sep=;\nname;kg\nIda;3\n").separator == ';');
  CHECK(rest("sep=,\nname,kg\nIda,3\n") == "name,kg\nIda,3\n");
}

TEST_CASE("titles, notes and comments above the names are passed over") {
  constexpr std::string_view table = "name,kg\nIda,3\nBo,4\n";
  for (const std::string above :
       {"Weights of May\n", "Weights of May\n\n", "Weights,\n,\n", "# scale 7, room 2\n# kg\n", "\n\n",
        "Weights of May\nby Ida\n\n", "Taken:,2024-05-01\nBy:,Ida\n\n", "```csv\n"}) {
    INFO(above);
    CHECK(rest(above + std::string(table)) == table);
  }
  CHECK(form("Weights of May\n\nname,kg\nIda,3\nBo,4\n").told ==
        "the names of the columns are in line 3, below `Weights of May`");
  CHECK(rest("Weights of May\n\nkg\n3\n4\n") == "kg\n3\n4\n");
  CHECK(rest("Who,,What,\nname,town,kg,m\nIda,Rome,3,1\nBo,Oslo,4,2\n").starts_with("name,town"));
}

TEST_CASE("a row is no title") {
  for (const std::string_view text :
       {"note\nhello, world\nfoo, bar\n", "amount\n1,2\n", "name,,x\nIda,abc,n/a\nBo,def,5\n",
        "from,to\nRome,Oslo\nBern,Kyiv\n", ",kind,kg\na,fir,unknown\nb,oak,3\nc,elm,4\n",
        "#chrom,start\nchr1,10\nchr2,20\n", "city,amount\nRome,sold out\n\nOslo,later\nBern,4\nKyiv,5\n"}) {
    INFO(text);
    CHECK(form(text).skipped_bytes == 0);
  }
}

TEST_CASE("first rows that can be read in two ways are in doubt") {
  CHECK(form("Ida,3\nBo,4\n").doubt.starts_with("line 1 looks like data"));
  CHECK(form("name,2023,2024\nIda,3,4\n").doubt.empty());
  CHECK(form("name,2024\nIda,3\n").doubt.empty());
  CHECK(form("name,m,kg\n,m,kg\nIda,3,4\n").doubt.contains("seems to hold units"));
  CHECK(form("kind,place\noak,north,west\nelm,south,7\nfir,east,8\n").doubt.contains("`skip: 1`"));
  CHECK(form("name,m\nIda,unknown\nBo,4\n").doubt.empty());
}

TEST_CASE("what is said is not looked for") {
  FormSaid said;
  said.separator = ';';
  CHECK(form("a,b\n1,2\n", ',', said).separator == ';');
  CHECK(form("a;b\n1;2\n", ',', said).told.empty());
  said = {};
  said.skipped_lines = 1;
  CHECK(form("a,b\nc,d\n1,2\n", ',', said).skipped_bytes == 4);
  said = {};
  said.has_names = false;
  CHECK(form("Title\na,b\n1,2\n", ',', said).skipped_bytes == 0);
}

TEST_CASE("two lines of a usual table are enough to tell, and of others some more") {
  CHECK_FALSE(form_of("a,b\n1,", false, ',', {}));
  CHECK(form_of("a,b\n1,2\n", false, ',', {}));
  CHECK(form_of("a\n1\n", false, ',', {}));
  CHECK_FALSE(form_of("Title\n\na;b\n", false, ',', {}));
  CHECK_FALSE(form_of("Title,,\n,,\na,b,c\n", false, '\t', {}));
  CHECK(form_of(std::string(100'000, 'x'), false, ',', {}));
}
