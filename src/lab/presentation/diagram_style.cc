#include "lab/presentation/diagram_style.h"

#include <fmt/format.h>

#include <array>
#include <string_view>

namespace parley::lab {
namespace {

// The font sizes must match those in diagram_layout.h.
constexpr std::string_view kShapeRules = R"(
.diagram{font:11px Inter,'Segoe UI',Roboto,'Helvetica Neue',Lato,'Liberation Sans',Arial,sans-serif}
.diagram .heading{font-size:15px;font-weight:700}
.diagram .caption text,.diagram .lane-name text{font-size:12px;font-weight:600}
.diagram .caption .number{font-size:10px}
.diagram .message-type{font-size:10px;paint-order:stroke;stroke-width:3px;stroke-linejoin:round}
.diagram .note{font-style:italic}
.diagram .headline{font-size:12px;font-weight:700}
.diagram .lane{stroke-width:2px}
.diagram .downtime{stroke-width:2px;stroke-dasharray:2 5}
.diagram .wall{stroke-width:1.5px;stroke-dasharray:6 4}
.diagram .arrow line{stroke-width:1.2px}
.diagram .reply line{stroke-width:1px;stroke-dasharray:3 2}
.diagram .cross{stroke-width:1.8px;stroke-linecap:round}
.diagram .burst{stroke-width:.7px;opacity:.6}
.diagram .mark{fill:none;stroke-width:2px}
)";

// One color of the diagram, in the light and the dark theme. Each ColorRule becomes one CSS rule for each
// theme. The CSS rules spell out their colors, because many SVG viewers do not support CSS variables.
struct ColorRule {
  std::string_view selector;
  std::string_view property;
  std::string_view light;
  std::string_view dark;
};

constexpr std::array kColorRules{
    ColorRule{"text", "fill", "#161b26", "#e7eaf0"},
    ColorRule{".paper", "fill", "#ffffff", "#181d27"},
    ColorRule{".soft", "fill", "#485264", "#adb6c5"},
    ColorRule{".caption rect", "fill", "#eef1f6", "#232a38"},
    ColorRule{".caption circle", "fill", "#24447f", "#9dbaf2"},
    ColorRule{".caption .number", "fill", "#ffffff", "#12161e"},
    ColorRule{".lane-name rect", "fill", "#dfe6f3", "#223050"},
    ColorRule{".lane-name.server rect", "fill", "#24447f", "#34589f"},
    ColorRule{".lane-name.server text", "fill", "#ffffff", "#ffffff"},
    ColorRule{".lane", "stroke", "#b9c2d2", "#48536a"},
    ColorRule{".downtime", "stroke", "#9aa4b6", "#5d6880"},
    ColorRule{".side-0", "fill", "#fdf4e0", "#2d2a20"},
    ColorRule{".side-1", "fill", "#f1edfc", "#252444"},
    ColorRule{".side-2", "fill", "#e3f5f5", "#152b2e"},
    ColorRule{".side-3", "fill", "#fdedf4", "#311d29"},
    ColorRule{".side-4", "fill", "#eff5e2", "#222a19"},
    ColorRule{".wall", "stroke", "#b7791f", "#c79a45"},
    ColorRule{".arrow", "stroke", "#3a5a99", "#9dbaf2"},
    ColorRule{".arrow", "fill", "#3a5a99", "#9dbaf2"},
    ColorRule{".arrow.reply", "stroke", "#7d8698", "#8590a5"},
    ColorRule{".arrow.reply", "fill", "#7d8698", "#8590a5"},
    ColorRule{".arrow.lost", "stroke", "#c2703d", "#d9915f"},
    ColorRule{".burst", "stroke", "#3a5a99", "#9dbaf2"},
    ColorRule{".message-type", "fill", "#24447f", "#b4caf5"},
    ColorRule{".message-type", "stroke", "#ffffff", "#181d27"},
    ColorRule{".label rect", "fill", "#ffffff", "#181d27"},
    ColorRule{".label rect", "stroke", "#7d8698", "#6d7789"},
    ColorRule{".note rect", "stroke", "#dce0e7", "#323b4b"},
    ColorRule{".note text", "fill", "#485264", "#adb6c5"},
    ColorRule{".stored rect", "fill", "#dbe5f6", "#23345a"},
    ColorRule{".stored rect", "stroke", "#8fa8d6", "#4c6db0"},
    ColorRule{".acknowledged rect", "fill", "#dff3e7", "#173526"},
    ColorRule{".acknowledged rect", "stroke", "#2f8a58", "#4fa97a"},
    ColorRule{".unanswered rect", "fill", "#fbeccb", "#3a2e13"},
    ColorRule{".unanswered rect", "stroke", "#b7791f", "#c79a45"},
    ColorRule{".discarded rect", "fill", "#fdeeec", "#3b1b1c"},
    ColorRule{".discarded rect", "stroke", "#b3261e", "#ff9d94"},
    ColorRule{".fault rect", "fill", "#2b3345", "#d5dae4"},
    ColorRule{".fault rect", "stroke", "#2b3345", "#d5dae4"},
    ColorRule{".fault text", "fill", "#ffffff", "#12161e"},
    ColorRule{".violation rect", "fill", "#fdeeec", "#3b1b1c"},
    ColorRule{".violation rect", "stroke", "#b3261e", "#ff9d94"},
    ColorRule{".violation .headline", "fill", "#a82118", "#ff9d94"},
    ColorRule{".mark", "stroke", "#b3261e", "#ff9d94"},
};

std::string color_rules(std::string_view ColorRule::* theme) {
  std::string css;
  for (const ColorRule& rule : kColorRules) {
    css += fmt::format(".diagram {}{{{}:{}}}\n", rule.selector, rule.property, rule.*theme);
  }
  return css;
}

}  // namespace

std::string diagram_style_sheet() {
  return fmt::format("{}{}@media (prefers-color-scheme:dark){{\n{}}}\n", kShapeRules,
                     color_rules(&ColorRule::light), color_rules(&ColorRule::dark));
}

}  // namespace parley::lab
